import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';

/**
 * Returns the remedy that makes the node `follower` adopt the mesh log of `leader`; both are node names. An admin can
 * also do it from elsewhere, so the page has a button for it.
 */
export function followRemedy(leader: string, follower: string): Remedy {
  return remedy('repairs', `voters follow ${leader}`, ['follow-log', { node: leader }], {
    role: 'local',
    node: follower,
  });
}
