/** The problems of apps that come from Docker. */
import type { Problem } from '#agent/platform/health/health.ts';
import type { Entry } from '#mesh/store/types.ts';
import { moveAgainAdvice } from '../public/addresses.ts';
import type { Definition } from '../records/records.ts';

/** Warns while an app waits for its data from Docker, because it stays down if the command that moves it has ended. */
export function unfinishedMove({ key: name, value }: Entry<Definition>): readonly Problem[] {
  if (value.movingIn === undefined) return [];
  const text = `${name} has not finished moving in from Docker, and does not run in the mesh yet`;
  const next = `If the command that moves it has ended, ${moveAgainAdvice(name)}`;
  return [{ code: 'SERVICE_MOVING_IN', severity: 'warning', subject: name, text, next }];
}
