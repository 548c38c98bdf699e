/** The leader's part of a rollout. It keeps nothing in memory, so the next leader continues it. */
import { isDeepStrictEqual } from 'node:util';
import { isUnsupportedByPeer } from '#agent/platform/calls/older-agents.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { isActive, isOnline, isOutdated, nextNode, turnsUnderWay } from './order.ts';
import { PROGRESS_KEY, readRecords, type Rollout, type Turn } from './records.ts';

export async function advanceRollout(platform: Platform): Promise<void> {
  const { store, members, clock } = platform;
  const { rollout, turns: before, earlierTurns, progressRevision } = readRecords(store);
  if (rollout === undefined) return;
  const turns = (await Promise.all(before.map((turn) => observe(platform, rollout, turn)))).flat();
  turns.push(...turnsUnderWay(earlierTurns, members.list(), clock.wall()));
  const next = nextNode(rollout.version, members.list(), turns);
  if (next !== undefined) turns.push({ node: next.aid, phase: 'downloading', detail: '', since: clock.wall() });
  if (isDeepStrictEqual(turns, before)) return;
  await store.put(
    PROGRESS_KEY,
    { rollout: rollout.id, version: rollout.version, turns },
    { ifRevision: progressRevision },
  );
}

/** Empty once the turn is over. */
async function observe({ members, rpc }: Platform, rollout: Rollout, turn: Turn): Promise<Turn[]> {
  const node = members.get(turn.node);
  // A canary that never came back must not let the next node go once the owner removes it.
  if (node === undefined)
    return ['restarting', 'failed'].includes(turn.phase)
      ? [{ ...turn, phase: 'failed', detail: 'it was removed before it ran the release' }]
      : [];
  const hasRelease = !isOutdated(node, rollout.version);
  if (turn.phase === 'skipped' && hasRelease) return [];
  if (!isActive(turn) || !isOnline(node)) return [turn];
  try {
    const { phase, detail } = await rpc.call(node.aid, 'update.install-here', { rollout: rollout.id });
    if (phase === 'done') return hasRelease ? [] : [turn];
    return [{ ...turn, phase, detail }];
  } catch (error) {
    if (isUnsupportedByPeer(error))
      return [{ ...turn, phase: 'skipped', detail: 'its agent is older than 0.5, and needs one update by hand' }];
    // Each change is a write on every node, so only the first error is kept.
    return [{ ...turn, detail: turn.detail || messageOf(error).slice(0, 300) }];
  }
}
