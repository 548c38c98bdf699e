/** Times the absence of the nodes that may be away. The leader stores when one began, so that no restart extends it. */
import * as z from 'zod';
import type { Api, OutputOf, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { ABSENCE_KEYS, allowedAbsenceOf, isAway, mayBeAway } from '#agent/platform/peers/absence.ts';
import { classOf } from '#agent/platform/peers/node-class.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { HOUR, type Millis } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

/**
 * The share of its allowed time that an absence must last before its start is stored. Shorter absences are not stored,
 * because every write reaches every remote device.
 */
const UNSTORED_SHARE = 0.1;
const UNSTORED_MS_MAX = HOUR;

/** Whether the node has just got the class `edge`, and has yet to lose its vote. */
const givesUpVote = (node: NodeView): boolean => node.voter && !node.witness && classOf(node) === 'edge';

export class ExpectedAbsences {
  readonly #platform: Platform;
  readonly #allowed: FeatureStore<Millis>;
  /** The stored wall-clock time at which each node's absence began, by node ID. */
  readonly #since: FeatureStore<Millis>;
  /** The monotonic time at which this agent first found each node absent, by node ID. */
  readonly #missedAt = new Map<string, Millis>();

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#allowed = platform.store.at(ABSENCE_KEYS, z.number());
    this.#since = platform.store.at('voters/away-since/', z.number());
  }

  list(): OutputOf<Api['status.absences']> {
    const platform = this.#platform;
    const nodes = platform.members.list().filter(({ aid }) => mayBeAway(platform, aid));
    for (const aid of this.#missedAt.keys()) if (!isAway(platform, aid)) this.#missedAt.delete(aid);
    return nodes.map(({ aid, name }) => ({
      aid,
      node: name,
      forMs: allowedAbsenceOf(platform, aid),
      awayMs: isAway(platform, aid) ? this.#awayMsOf(aid) : null,
    }));
  }

  /** Like `list`, with the absences that apply once their node has given up its vote. */
  listWithUpcoming(): OutputOf<Api['status.absences']> {
    const upcoming = this.#platform.members
      .list()
      .filter(givesUpVote)
      .flatMap(({ aid, name }) => {
        const forMs = this.#allowed.local.get(aid)?.value;
        return forMs === undefined ? [] : [{ aid, node: name, forMs, awayMs: null }];
      });
    return [...this.list(), ...upcoming];
  }

  /**
   * Returns the IDs of the nodes that may be away and have not stayed away too long, including those that are online.
   */
  excused(): ReadonlySet<string> {
    return new Set(this.list().flatMap(({ aid, forMs, awayMs }) => ((awayMs ?? 0) < forMs ? [aid] : [])));
  }

  async record(): Promise<void> {
    const { members, clock } = this.#platform;
    const absences = this.list();
    if (!members.self().leader) return;
    for (const { key } of this.#since.local.list('').entries)
      if (!isAway(this.#platform, key)) await this.#since.delete(key);
    for (const { aid, forMs, awayMs } of absences) {
      const isLong = awayMs !== null && awayMs >= Math.min(UNSTORED_MS_MAX, UNSTORED_SHARE * forMs);
      if (isLong && this.#since.local.get(aid) === undefined)
        await this.#since.put(aid, (await clock.agreedWall()) - awayMs);
    }
  }

  async set(
    { node, forMs, dryRun }: ParsedInputOf<Api['status.allow-absence']>,
    principal: Principal,
  ): Promise<OutputOf<Api['status.allow-absence']>> {
    const member = this.#platform.members.find(node);
    const { aid: key, name } = member;
    const staysVoter = member.voter && !givesUpVote(member);
    if (staysVoter && forMs > 0)
      throw new Fault(ERROR_CODE.invalidCommandLine, `${name} is a voter, so the mesh depends on it`, {
        next: inTerminal(`Run \`robonet voters remove ${name}\` first.`),
      });
    const stored = staysVoter ? 0 : (this.#allowed.local.get(key)?.value ?? 0);
    if (dryRun || forMs === stored) return { node: name, request: null };
    const write = forMs === 0 ? ({ kind: 'delete', key } as const) : ({ kind: 'put', key, value: forMs } as const);
    const { request } = await this.#allowed.as(principal).requestApproval({ writes: [write] }, 'expect an absence');
    return { node: name, request };
  }

  #awayMsOf(aid: string): Millis {
    const { mono, wall } = this.#platform.clock.now();
    const missedAt = this.#missedAt.get(aid) ?? mono;
    this.#missedAt.set(aid, missedAt);
    return Math.round(Math.max(mono - missedAt, wall - (this.#since.local.get(aid)?.value ?? wall)));
  }
}
