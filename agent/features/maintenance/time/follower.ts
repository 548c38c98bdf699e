/** Compares this node's clock with those of the other nodes, and corrects it. */
import { askMembers } from '#agent/platform/calls/ask-members.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { correctionOf, type Witness } from './correction.ts';
import { offsetText } from './describe.ts';
import { TIME_LIMITS as LIMITS } from './limits.ts';
import type { OwnClock } from './own-clock.ts';
import type { NodeTime } from './schemas.ts';

/**
 * Reads the nodes' clocks, and adjusts all readings to the moment of the return. As in NTP, a clock counts as read
 * halfway through its round trip.
 */
export async function readClocks({ rpc }: Platform, nodes: readonly NodeView[]): Promise<NodeTime[]> {
  const answers = await askMembers(nodes, async (aid) => {
    const askedAt = systemClock.mono();
    const reading = await rpc.call(aid, 'time.read', {}, { timeoutMs: LIMITS.readMs });
    return { reading, at: (askedAt + systemClock.mono()) / 2 };
  });
  const now = systemClock.mono();
  return answers.map(({ value, ...rest }) => {
    if (value === null) return { ...rest, clock: null };
    const { reading, at } = value;
    return { ...rest, clock: { ...reading, wall: reading.wall + now - at, uptimeMs: reading.uptimeMs + now - at } };
  });
}

export function followMesh(platform: Platform, clock: OwnClock): void {
  const earlyUntil = systemClock.mono() + LIMITS.compareMs;
  let last = { at: 0, online: 0 };
  platform.loop("following the mesh's time", { every: LIMITS.earlyCompareMs }, async () => {
    const now = { at: systemClock.mono(), online: platform.members.online().length };
    if (now.at > earlyUntil && now.at - last.at < LIMITS.compareMs && now.online === last.online) return;
    await compare(platform, clock);
    last = now;
  });
}

async function compare(platform: Platform, clock: OwnClock): Promise<void> {
  const { members, log } = platform;
  const own = await clock.read();
  if (own.source === 'server') return;
  const trusted = members.list().filter(({ self, access }) => !self && access?.rights.work === true);
  const peers = isRemote(members.self()) ? trusted.filter(({ voter }) => voter) : trusted;
  const online = peers.filter(({ liveness }) => liveness !== 'down');
  const asked = online.toSorted((a, b) => Number(b.voter) - Number(a.voter)).slice(0, LIMITS.peersMax);
  const readings = await readClocks(platform, asked);
  const wall = systemClock.wall();
  const witnesses = readings.flatMap(({ aid, clock: other }): Witness | [] =>
    other === null
      ? []
      : { offsetMs: other.wall - wall, source: other.source, isVoter: members.get(aid)?.voter === true },
  );
  const awake = peers.filter((peer) => online.includes(peer) || peer.capabilities?.sleeps !== true);
  const stepMs = correctionOf({ own: own.source, witnesses, peers: Math.min(awake.length, LIMITS.peersMax) });
  if (stepMs === undefined || !(await clock.follow(own, stepMs))) return;
  if (Math.abs(stepMs) > LIMITS.driftStepMs) log('info', `set the clock by the mesh; it was ${offsetText(0 - stepMs)}`);
}
