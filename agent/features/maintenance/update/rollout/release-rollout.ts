/** The rollout of an approved release. Every write of its progress checks the revision. */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { ApprovedRollout } from '#agent/features/cluster/members/public/rollout/approved.ts';
import { isOnline, listOf } from '#agent/features/cluster/members/public/rollout/rule.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { isTransient } from '#agent/platform/operations/rules.ts';
import { isOftenAway } from '#agent/platform/peers/absence.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { HOUR, SECOND } from '#core/time/time.ts';
import { describeStop } from './describe.ts';
import { describeUpdate } from '#agent/features/cluster/holds/public/interruptions.ts';
import { isActive, isOutdated, participantsOf, RELEASE_POLICY, turnsOf } from './participants.ts';
import { PROGRESS_KEY, readRecords, type Records, type Turn } from './records.ts';

const input = z.object({ rollout: z.string().max(32), version: z.string().max(64) });
type Input = z.output<typeof input>;

export const releaseRollout: ApprovedRollout<Input> = {
  kind: {
    name: 'update.release',
    input,
    needsAdmin: true,
    needsNoRights: true,
    reportsItself: true,
    endsOnFailure: true,
    patienceMs: HOUR,
    settleMs: 10 * SECOND,
    title: ({ version }) => `rolling out roboNet ${version}`,
    locks: () => ['release rollout'],
    permits: () => false,
  },
  policy: RELEASE_POLICY,
  verb: 'updating',

  current({ store }) {
    const { rollout } = readRecords(store);
    return rollout && { rollout: rollout.id, version: rollout.version };
  },

  read(platform, { rollout: id }) {
    const { store, members, clock } = platform;
    const records = readRecords(store);
    const { rollout } = records;
    if (rollout?.id !== id) return undefined;
    const turns = turnsOf(records, members.list(), clock.wall());
    const save = (changed: readonly Turn[]): Promise<boolean> => saveTurns(platform, records, changed);
    return {
      what: describeUpdate(rollout.version),
      isUnattended: records.isScheduled,
      participants: participantsOf(records, members.list(), clock.wall(), (node) => isOftenAway(platform, node)),
      begin: (nodes) =>
        save([
          ...turns,
          ...nodes.map((node): Turn => ({ node, phase: 'downloading', detail: '', since: clock.wall() })),
        ]),
      withdraw: (node) => save(turns.filter((turn) => turn.node !== node || turn.phase !== 'downloading')),
      faultOf: ({ at }) => {
        const failed = turns.find(({ phase }) => phase === 'failed');
        return new Fault(ERROR_CODE.releaseRolledBack, describeStop(rollout.version, listOf(at), failed?.detail));
      },
    };
  },

  async poll({ platform, input: { rollout: id }, signal }) {
    const { store, members, clock } = platform;
    const records = readRecords(store);
    if (records.rollout?.id !== id) return [];
    const { version } = records.rollout;
    const before = turnsOf(records, members.list(), clock.wall());
    const reports = await Promise.all(before.map((turn) => askNode(platform, { rollout: id, version }, turn, signal)));
    const turns = reports.flatMap(({ turn }) => turn ?? []);
    if (!isDeepStrictEqual(turns, records.turns)) await saveTurns(platform, records, turns);
    return reports.flatMap(({ turn, isStalled }) => (isStalled === true && turn !== undefined ? turn.node : []));
  },
};

/** Stores the rollout's steps. Returns false if another node has changed the progress since `records` was read. */
async function saveTurns({ store }: Platform, records: Records, turns: readonly Turn[]): Promise<boolean> {
  const { rollout, progressRevision } = records;
  const { succeeded } = await store.transact({
    checks: [{ kind: 'revision', key: PROGRESS_KEY, equals: progressRevision }],
    writes: [{ kind: 'put', key: PROGRESS_KEY, value: { rollout: rollout?.id, version: rollout?.version, turns } }],
  });
  return succeeded;
}

interface Report {
  /** The node's step as it reports it now. Undefined once the step is over. */
  readonly turn: Turn | undefined;
  readonly isStalled?: boolean;
}

async function askNode(
  { members, rpc }: Platform,
  { rollout, version }: Input,
  turn: Turn,
  signal: AbortSignal,
): Promise<Report> {
  const node = members.get(turn.node);
  if (node === undefined) return { turn: turn.phase === 'failed' ? turn : undefined };
  const hasRelease = !isOutdated(node, version);
  if (turn.phase === 'skipped' && hasRelease) return { turn: undefined };
  if (!isActive(turn) || !isOnline(node)) return { turn };
  try {
    const { phase, detail } = await rpc.call(node.aid, 'update.install-here', { rollout }, { signal });
    if (phase === 'done') return { turn: hasRelease ? undefined : turn };
    return { turn: { ...turn, phase, detail }, isStalled: phase === 'downloading' && detail !== '' };
  } catch (error) {
    // A node that restarts does not respond.
    if (isTransient(error) || signal.aborted) return { turn };
    // Each change is a write on every node, so only the first error is kept.
    return { turn: { ...turn, detail: turn.detail || messageOf(error).slice(0, 300) } };
  }
}
