/** Tracks draining nodes: this one, with a marker file that survives restarts, and others, from their reports. The code that drains is loaded on demand. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ApiHandlers } from '#agent/platform/contract/contract.ts';
import type { WireHandler } from '#agent/platform/feature.ts';
import { findMember, membersOf } from '#agent/platform/peers/selection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { readWholeFile, removeFile, replaceFile } from '#core/node/disk.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { DrainStage, EventRecord, NodeView } from '#mesh/node/state/views.ts';
import type { DrainView } from './contract.ts';
import type { DrainAccount } from './drain-account.ts';
import type { Drain, DrainParts } from './drain-progress.ts';
import type { HandOver } from '#agent/features/work/tasks/public/hand-over.ts';

/**
 * The name of the file in the state folder that marks this node as draining. It holds the drain's start time in Unix
 * milliseconds.
 */
const MARK = 'draining';
const MARK_BYTES_MAX = 64;
const NOTHING = new Uint8Array(0);
const GONE: ReadonlySet<string> = new Set(['MEMBER_DOWN', 'MEMBER_STOPPED']);

export interface DrainsOptions {
  readonly node: MeshNode;
  readonly stateDirectory: string;
  readonly handOver: () => Promise<HandOver | null>;
  readonly stored: DrainParts['stored'];
  readonly holdings: DrainParts['holdings'];
  /** Called when this node's stage changes. */
  readonly onChange: () => void;
  readonly health: DrainParts['health'];
  readonly log: Log;
}

export class Drains {
  readonly handlers: Pick<ApiHandlers, 'drain' | 'drain-view'>;
  readonly wire: Readonly<Record<string, WireHandler>>;
  readonly #options: DrainsOptions;
  readonly #mark: string;
  #stage: DrainStage | null = null;
  #own: Promise<Drain> | null = null;
  /** The latest drain report of each other node, by AID. */
  readonly #accounts = new Map<string, DrainAccount>();
  #unsubscribe: () => void = () => undefined;

  constructor(options: DrainsOptions) {
    const { node, stateDirectory } = options;
    this.#options = options;
    this.#mark = join(stateDirectory, MARK);
    this.wire = {
      'turn.drain': () => this.#begin(),
      'turn.undrain': () => this.#end(),
      'drain.account': async (body, from) => {
        const [{ decodeMessage }, { accountSchema }] = await Promise.all([
          import('#agent/platform/peers/messages.ts'),
          import('./drain-account.ts'),
        ]);
        this.#accounts.set(from, decodeMessage(accountSchema, body));
        return NOTHING;
      },
    };
    this.handlers = {
      drain: async ({ node: who, isOver }) => {
        const { self, state } = node.ownStatus();
        if (state !== 'member')
          throw new Fault(
            ERROR_CODE.notInMesh,
            'this node belongs to no mesh, so no other node can take over its work',
          );
        if (who !== self.aid) return node.drain([who], isOver);
        await (isOver ? this.#end() : this.#begin());
        return { request: null, value: null };
      },
      'drain-view': ({ node: who }) => this.#view(who),
    };
  }

  /** The stage of this node's drain; null while the node is in service. */
  get stage(): DrainStage | null {
    return this.#stage;
  }

  /**
   * Starts watching for draining nodes that go offline, and resumes this node's drain if the agent was restarted during
   * one.
   */
  start(): void {
    this.#unsubscribe = this.#options.node.onEvent((event) => {
      this.#onEvent(event).catch((error: unknown) => {
        this.#options.log('warning', `cannot report the affected work: ${messageOf(error)}`);
      });
    });
    if (!existsSync(this.#mark)) return;
    this.#change('tasks');
    this.#work(Number(textOf(readWholeFile(this.#mark, MARK_BYTES_MAX) ?? NOTHING)) || systemClock.wall());
  }

  async stop(): Promise<void> {
    this.#unsubscribe();
    (await this.#own)?.stop();
  }

  #begin(): Uint8Array {
    if (this.#stage !== null) return NOTHING;
    const since = systemClock.wall();
    replaceFile(this.#mark, utf8(String(since)));
    this.#change('tasks');
    const text = 'this node is draining: do not unplug it until it reports that it is safe';
    this.#options.node.record({ code: 'DRAIN_BEGAN', severity: 'notice', text });
    this.#work(since);
    return NOTHING;
  }

  async #end(): Promise<Uint8Array> {
    if (this.#stage === null) return NOTHING;
    removeFile(this.#mark);
    (await this.#own)?.stop();
    this.#own = null;
    this.#change(null);
    this.#options.node.record({ code: 'DRAIN_ENDED', severity: 'notice', text: 'this node is back in service' });
    return NOTHING;
  }

  #work(since: number): void {
    const { node, handOver, stored, holdings, health, log } = this.#options;
    this.#own = import('./drain-progress.ts').then(
      ({ Drain }) =>
        new Drain({
          node,
          handOver,
          stored,
          holdings,
          since,
          health,
          log,
          onStage: (stage) => {
            this.#change(stage);
          },
          onLeft: () => void this.#end(),
        }),
    );
  }

  #change(stage: DrainStage | null): void {
    this.#stage = stage;
    this.#options.onChange();
  }

  // ---- other nodes -----------------------------------------------------------------------------------------------------

  async #view(who: string): Promise<DrainView> {
    const { nodes, self } = this.#options.node.status();
    const member = nodes.find(({ aid }) => aid === who) ?? findMember(membersOf({ nodes, self }), who);
    const { aid, name, fingerprint } = member;
    if (aid === self.aid)
      return {
        aid,
        name,
        fingerprint,
        stage: this.#stage ?? 'in-service',
        account: (await this.#own)?.account ?? null,
      };
    const stage = member.capabilities?.drain ?? 'in-service';
    const account = stage === 'in-service' ? null : (this.#accounts.get(aid) ?? null);
    if (!isGone(member) || stage === 'in-service' || stage === 'done')
      return { aid, name, fingerprint, stage, account };
    return {
      aid,
      name,
      fingerprint,
      stage: 'cut-short',
      account: account === null ? null : await this.#atRisk(account),
    };
  }

  /** Returns a drain report without the tasks whose result another node turns out to hold. */
  async #atRisk(account: DrainAccount): Promise<DrainAccount> {
    const handOver = await this.#options.handOver();
    if (handOver === null) return account;
    const [running, results] = await Promise.all([handOver.lost(account.running), handOver.lost(account.results)]);
    return { ...account, running, results };
  }

  async #onEvent({ code, aid }: EventRecord): Promise<void> {
    const account = aid === null || !GONE.has(code) ? undefined : this.#accounts.get(aid);
    if (aid === null || account === undefined) return;
    const { node } = this.#options;
    const member = node.status().nodes.find((one) => one.aid === aid);
    const drain = member?.capabilities?.drain;
    if (member === undefined || drain === undefined || drain === 'done') return;
    const { heldWords } = await import('./drain-account.ts');
    const held = heldWords(account);
    const vote = account.vote === 'none' ? '' : '; it was still a voter';
    const text = `${member.name} went offline before it was safe to unplug${held === '' ? '' : `: ${held}`}${vote}`;
    node.record({
      code: 'UNPLUGGED_EARLY',
      severity: 'warning',
      text,
      data: { node: aid, running: account.running.length, results: account.results.length },
    });
  }
}

function isGone({ liveness }: NodeView): boolean {
  return liveness === 'down' || liveness === 'stopped' || liveness === 'left';
}
