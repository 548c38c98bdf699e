import type { StatusView } from '#mesh/node/state/views.ts';

/**
 * Returns the identity that has replaced `aid`, following a chain of replacements; `aid` itself if it was not replaced.
 */
export function successorOf(aid: string, { closed }: Pick<StatusView, 'closed'>): string {
  let current = aid;
  for (let steps = 0; steps <= closed.length; steps += 1)
    current = closed.find((one) => one.aid === current)?.successor?.aid ?? current;
  return current;
}
