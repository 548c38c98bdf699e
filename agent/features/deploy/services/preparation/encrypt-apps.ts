/** Gives each app's keys to the nodes that may run it, and encrypts the apps that were stored without a key. */
import type { DataKeys } from '#agent/features/security/secrets/contract.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { ignoreFault, isFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Entry } from '#mesh/store/types.ts';
import type { Parts } from '../cluster/parts.ts';
import { knownVersions } from '../cluster/value-access.ts';
import { bundlesOf } from '../public/containers.ts';
import { valuesOf } from '../public/values.ts';
import { type Definition, KEYS, putDefinition, putHistory, putPlacement, Records } from '../records/records.ts';
import { isSealed, loadFiles, saveFiles } from '../records/sealed-files.ts';

export class AppEncrypter {
  readonly #parts: Parts;
  readonly #keys: DataKeys;
  /** The records as they are stored, without decryption. */
  readonly #stored: Records;
  /** The revision of each app's definition at which all of the app was found encrypted. */
  readonly #checked = new Map<string, number>();

  constructor(parts: Parts, keys: DataKeys) {
    this.#parts = parts;
    this.#keys = keys;
    this.#stored = new Records(parts.platform.store);
  }

  async round(): Promise<void> {
    const { platform, records, encryption } = this.#parts;
    if (!encryption.isEnabled || isRemote(platform.members.self())) return;
    const self = platform.members.self().aid;
    const failures: unknown[] = [];
    for (const entry of records.all().filter(({ value }) => value.spec.containers !== undefined))
      try {
        // A node that has lost its own key for secrets is still listed, and nobody would share with it.
        const isUnreadable = (key: string): boolean =>
          this.#keys.readers(key).includes(self) && this.#keys.get(key) === undefined;
        if (records.sealingOf(entry.key).keys.some(isUnreadable)) await encryption.borrow(entry.key);
        await this.#share(entry);
        if (this.#checked.get(entry.key) !== entry.revision && this.#isDue(entry)) await this.#encrypt(entry);
      } catch (error) {
        // Reading and storing files may need the node that is offline, which `status` reports already.
        const lacksNode = platform.members.list().some((node) => node.liveness !== 'up' && !isRemote(node));
        if (!(lacksNode && isFault(error))) failures.push(error);
      }
    if (failures.length > 0) throw failures[0];
  }

  #onlineAmong(nodes: readonly string[]): readonly string[] {
    const online = this.#parts.platform.members
      .online()
      .filter((node) => !isRemote(node) && node.access?.rights.work !== false);
    return nodes.filter((aid) => online.some((node) => node.aid === aid));
  }

  async #share({ key: name, value: { spec, author } }: Entry<Definition>): Promise<void> {
    const { platform, records, permissions, encryption } = this.#parts;
    if (spec.sealed !== undefined) return;
    for (const key of records.sealingOf(name).keys) {
      const readers = this.#keys.readers(key);
      // Two readers share, because one that has lost its key for secrets cannot.
      if (!this.#onlineAmong(readers).slice(0, 2).includes(platform.members.self().aid)) continue;
      const lacking = encryption
        .keepersOf(name, spec)
        .filter(({ aid, liveness }) => liveness === 'up' && !readers.includes(aid))
        // Any trusted member can write a definition that names its own node.
        .filter(({ voter }) => voter || permissions.refusal(name, spec, author, 0) === null);
      // A node that does not respond gets the key in a later round.
      for (const { aid } of lacking) await this.#keys.share(key, aid).catch(ignoreFault);
    }
  }

  /** Whether this node should encrypt the app now: the nodes that need the key have it, and no change is under way. */
  #isDue({ key: name, value }: Entry<Definition>): boolean {
    const { platform, records, encryption } = this.#parts;
    const [key] = records.sealingOf(name).keys;
    const readers = key === undefined ? [] : this.#keys.readers(key);
    const leader = platform.members.online().find((node) => node.leader)?.aid;
    const actor = key === undefined ? leader : this.#onlineAmong(readers)[0];
    const isSettled = records.deploymentsOf(name).last?.isComplete !== false && value.movingIn === undefined;
    if (actor !== platform.members.self().aid || !isSettled) return false;
    const { replicas } = records.placementOf(name);
    const needsKey = ({ aid, liveness }: NodeView): boolean =>
      liveness === 'up' || replicas.some(({ node }) => node === aid);
    const keepers = encryption.keepersOf(name, value.spec);
    return key === undefined || keepers.filter(needsKey).every(({ aid }) => readers.includes(aid));
  }

  async #encrypt({ key: name, value, revision }: Entry<Definition>): Promise<void> {
    const { platform, records, encryption } = this.#parts;
    // The next round continues on a node that keeps the key.
    if (records.sealingOf(name).keys.length === 0) return encryption.ensureKey(name, value.spec);
    const key = records.keyOf(name);
    if (key === undefined) return;
    const deployments = await records.deployments.get(name);
    const history = records.histories.local.get(name);
    const placement = records.placements.local.get(name);
    const plainFiles = [...new Set(knownVersions(this.#parts, name).flatMap(bundlesOf))].filter(
      (digest) => records.storedDigestOf(name, digest) === digest,
    );
    const digests = [...plainFiles, ...(deployments?.value.sources ?? []).map(({ digest }) => digest)];
    const missing = digests.length === 0 ? [] : await platform.api.call('images.missing', { digests });
    const replaced = new Map<string, string>();
    for (const digest of digests.filter((each) => !missing.includes(each))) {
      if (await isSealed(platform, digest)) continue;
      const files = await loadFiles(platform, digest);
      if (plainFiles.includes(digest)) await encryption.storeFiles(platform, name, digest, files);
      else replaced.set(digest, await saveFiles(platform, files, key));
    }
    const hasPlainValues = knownVersions({ platform, records: this.#stored }, name).some(
      (spec) => spec.containers !== undefined && spec.sealed === undefined && valuesOf(spec).size > 0,
    );
    if (!hasPlainValues && replaced.size === 0) return void this.#checked.set(name, revision);
    // A request that waits for its approval would no longer apply.
    if (platform.node.status().approvals.some(({ phase }) => phase === 'open')) return;
    const sources = deployments?.value.sources.map((each) => ({
      ...each,
      digest: replaced.get(each.digest) ?? each.digest,
    }));
    await platform.store.transact({
      checks: [
        { kind: 'revision', key: KEYS.definitions + name, equals: revision },
        { kind: 'revision', key: KEYS.histories + name, equals: history?.revision ?? 0 },
        { kind: 'revision', key: KEYS.placements + name, equals: placement?.revision ?? 0 },
        { kind: 'revision', key: KEYS.deployments + name, equals: deployments?.revision ?? 0 },
      ],
      writes: [
        putDefinition(name, value, key),
        ...(history === undefined ? [] : [putHistory(name, history.value, key)]),
        ...(placement === undefined ? [] : [putPlacement(name, placement.value, key)]),
        ...(deployments === undefined
          ? []
          : [{ kind: 'put', key: KEYS.deployments + name, value: { ...deployments.value, sources } } as const]),
      ],
    });
  }
}
