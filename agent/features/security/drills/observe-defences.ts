/** Measures the drills of the mesh's defences from another node, by what that node itself does about the target. */
import { isDeepStrictEqual } from 'node:util';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Plan } from './contract.ts';
import { DRILL_LIMITS as LIMITS } from './limits.ts';
import type { Times } from './observe.ts';

/** Returns the milliseconds until `isMet`, or null if that takes longer than `msMax`. */
async function timeUntil({ signal }: Platform, msMax: number, isMet: () => boolean): Promise<number | null> {
  const begin = systemClock.mono();
  while (!isMet()) {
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

export async function observeSentinel(platform: Platform, { node: { aid } }: Plan): Promise<Times> {
  const sentinel = await platform.use('sentinel');
  const isBack = isAsBefore(platform, aid);
  const begin = systemClock.mono() + LIMITS.leadMs;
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
