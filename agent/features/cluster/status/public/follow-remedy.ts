import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';

/** Both are names. An admin can also do it from elsewhere, so the page has a button for it. */
export function followRemedy(leader: string, follower: string): Remedy {
  return remedy('repairs', `voters follow ${leader}`, ['follow-log', { node: leader }], {
    role: 'local',
    node: follower,
  });
}
