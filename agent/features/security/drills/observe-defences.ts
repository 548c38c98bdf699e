/** Measures the drills of the mesh's defences from another node, by what that node itself does about the target. */
import { isDeepStrictEqual } from 'node:util';
import type { Platform } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import type { Plan } from './contract.ts';
import { DRILL_LIMITS as LIMITS } from './limits.ts';
import type { Times } from './observe.ts';

/** Returns the milliseconds until `isMet`, or null if that takes longer than `msMax`. */
async function timeUntil(
  { signal }: Platform,
  msMax: number,
  isMet: () => Promise<boolean> | boolean,
): Promise<number | null> {
  const begin = systemClock.mono();
  while (!(await isMet())) {
    if (systemClock.mono() - begin > msMax) return null;
    await systemClock.sleep(LIMITS.probeMs, { signal });
  }
  return systemClock.mono() - begin;
}

/** Returns a check that the node is connected, and has the rights that it has now. */
function isAsBefore({ node }: Platform, aid: string): () => boolean {
  const rights = node.memberView(aid)?.access?.rights;
  return () => {
    const view = node.memberView(aid);
    return view?.liveness === 'up' && view.link === 'open' && isDeepStrictEqual(view.access?.rights, rights);
  };
}

/** Returns those of the nodes that are linked with the target, and do not restrict it for a drill. */
async function accepting({ rpc }: Platform, nodes: readonly string[], target: string): Promise<readonly string[]> {
  const options = { timeoutMs: LIMITS.leadMs };
  const answers = await Promise.all(
    nodes.map((aid) => rpc.call(aid, 'drills.accepts', { node: target }, options).catch(ignoreFault)),
  );
  return nodes.filter((_, index) => answers[index] === true);
}

export async function observeSentinel(platform: Platform, { node: { aid } }: Plan): Promise<Times> {
  const sentinel = await platform.use('sentinel');
  const isBackHere = isAsBefore(platform, aid);
  const begin = systemClock.mono() + LIMITS.leadMs;
  const others = platform.members.online().filter((each) => !each.self && each.aid !== aid && !isRemote(each));
  // Each node ends the drill at the end of a window of its own, so this node may be the first by some seconds.
  const linked = await accepting(
    platform,
    others.map((each) => each.aid),
    aid,
  );
  const isBack = async (): Promise<boolean> =>
    isBackHere() && (await accepting(platform, linked, aid)).length === linked.length;
  const times: Times = {};
  const hasEnded = (): boolean => {
    const stage = sentinel.drillStageOf(aid);
    const view = platform.node.memberView(aid);
    // A restriction counts once it is in force.
    const isInForce = {
      alert: true,
      quarantine: view?.access?.rights.read === false,
      disconnect: view?.link !== 'open',
    };
    if (stage !== 'normal' && isInForce[stage]) times[stage] ??= Math.max(0, systemClock.mono() - begin);
    return stage === 'normal' && times.alert !== undefined;
  };
  await timeUntil(platform, LIMITS.leadMs + LIMITS.sentinelMsMax, hasEnded);
  return { ...times, recovery: await timeUntil(platform, LIMITS.recoveryMs, isBack) };
}

export async function observeCopiedKey(platform: Platform, { node: { aid } }: Plan): Promise<Times> {
  const isBack = isAsBefore(platform, aid);
  let isRecognised: boolean | undefined;
  const unsubscribe = platform.node.onEvent((event) => {
    if (event.code === 'COPIED_KEY_DRILL' && event.aid === aid) isRecognised = event.data['isRecognised'] === true;
  });
  try {
    const ms = await timeUntil(platform, LIMITS.leadMs + LIMITS.faultMs, () => isRecognised !== undefined);
    const detection = isRecognised === true && ms !== null ? Math.max(0, ms - LIMITS.leadMs) : null;
    return { detection, recovery: await timeUntil(platform, LIMITS.recoveryMs, isBack) };
  } finally {
    unsubscribe();
  }
}
