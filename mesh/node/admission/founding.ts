/** Founds a mesh with this node as its only voter. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { hex } from '#core/bytes/bytes.ts';
import { GENESIS_RANDOM_BYTES, makeGenesis } from '#mesh/admission/genesis.ts';
import { defaultTiming } from '#mesh/admission/roles.ts';
import { packEntry, sealEntry } from '#mesh/consensus/entry-codec.ts';
import { EMPTY_LOG } from '#mesh/consensus/node/stored-log.ts';
import type { LogReplica } from '#mesh/node/log/log-replica.ts';
import type { Proposals } from '#mesh/node/log/proposals.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { FoundOptions } from '#mesh/node/state/views.ts';
import { encodeMessage } from '#mesh/wire/codec/messages.ts';
import type { Joining } from './joining.ts';

interface Dependencies {
  readonly replica: LogReplica;
  readonly proposals: Proposals;
  readonly joining: Joining;
}

export class Founding {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
  }

  found(id: number, options: FoundOptions): void {
    if (this.#node.mesh !== null)
      return this.#node.refuse(
        id,
        ERROR_CODE.alreadyInMesh,
        `this node belongs to the mesh "${this.#node.mesh.mesh.genesis.name}"`,
      );
    if (this.#deps.joining.joiner !== null)
      this.#deps.joining.endJoin({ code: ERROR_CODE.nodeStopped, text: 'a mesh was created instead' });
    const { self } = this.#node;
    const choices = {
      name: options.name,
      admission: options.admission,
      trustProfile: options.trustProfile,
      timing: options.timing ?? (this.#node.supportedVersion >= 2 ? defaultTiming(options.trustProfile) : undefined),
      version: this.#node.supportedVersion,
    };
    const verdict = makeGenesis(
      this.#node.crypto,
      choices,
      [{ established: self.established, signKey: self.signKey, name: this.#node.facts.name }],
      this.#node.entropy(GENESIS_RANDOM_BYTES),
      this.#node.now.wall,
    );
    if (verdict.kind === 'bad') return this.#node.refuse(id, ERROR_CODE.optionOutOfRange, verdict.why);
    const { mesh } = verdict;
    const key = this.#deps.proposals.nextKey();
    const first = sealEntry(this.#node.crypto, self.signKey, {
      index: 1,
      term: 1,
      previous: new Uint8Array(32),
      kind: 'genesis',
      body: mesh.bytes,
      key,
      at: Math.floor(this.#node.now.wall),
      voter: self.aid,
    });
    this.#deps.replica.becomeMember(mesh, null, { ...EMPTY_LOG, entries: [first], intact: true });
    this.#node.fx.persist({ kind: 'ledger', record: packEntry(first) });
    this.#node.fx.persist({
      kind: 'document',
      name: 'membership',
      record: encodeMessage({
        kind: 'welcome',
        meshId: mesh.id,
        role: 'voter',
        genesis: mesh.bytes,
        record: new Uint8Array(0),
      }),
    });
    this.#node.event('MESH_FOUNDED', 'notice', `founded the mesh "${mesh.genesis.name}"`, self.text, null, {
      mesh: hex(mesh.id),
      tag: hex(mesh.tag),
    });
    this.#node.fx.reply({ id, kind: 'done', value: null });
  }
}
