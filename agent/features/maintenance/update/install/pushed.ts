/**
 * Passes a pending release from one agent start to the next. The agent downloads the ordered release, writes a marker and exits. Before the next start,
 * `robonet agent place` verifies and installs it with full privileges. After its trial, the release is offered to peers.
 */
import { join } from 'node:path';
import * as z from 'zod';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import { jsonOf } from '#core/bytes/json.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { moveAside, readWholeFile, removeFile, replaceFile } from '#core/node/disk.ts';
import { PUSH_NAME } from '#provisioner/plan/gate.ts';
import { dropRelease, incomingPath, keepRelease, keptRelease } from './kept.ts';
import { SIGNATURE_BYTES_MAX } from '../public/limits.ts';
import { type Offer, offerSchema } from './offer.ts';
import type { Expected } from './trial-file.ts';

/** A file in the state folder that describes the release being installed. */
const PLACED_NAME = 'pushed';

/** A file in the state folder with the reason why `agent place` did not install the latest release. */
const REFUSAL_NAME = 'push-refused';

const pushedSchema = z.strictObject({ offer: offerSchema, expected: z.enum(['nothing', 'membership', 'peers']) });

export type Pushed = z.infer<typeof pushedSchema>;

/** Writes the marker that makes `agent place` install the release before the agent's next start. */
export function leavePushed(stateDirectory: string, pushed: Pushed): void {
  removeFile(join(stateDirectory, REFUSAL_NAME));
  replaceFile(join(stateDirectory, PUSH_NAME), utf8(JSON.stringify(pushed)));
}

/** Takes the pending release. It is returned only once, whatever the outcome. */
export function takePushed(stateDirectory: string): Pushed | undefined {
  moveAside(join(stateDirectory, PUSH_NAME), join(stateDirectory, PLACED_NAME));
  return readPlaced(stateDirectory);
}

export function noteRefusal(stateDirectory: string, reason: string): void {
  replaceFile(join(stateDirectory, REFUSAL_NAME), utf8(reason.slice(0, 500)));
}

export function refusalOfPushed(stateDirectory: string): string | undefined {
  const bytes = readWholeFile(join(stateDirectory, REFUSAL_NAME), SIGNATURE_BYTES_MAX);
  return bytes && textOf(bytes);
}

/** Writes the marker of the release being installed, for a release that the user installs directly. */
export function notePlaced(stateDirectory: string, offer: Offer, expected: Expected): void {
  replaceFile(join(stateDirectory, PLACED_NAME), utf8(JSON.stringify({ offer, expected })));
}

/**
 * Offers the running release to peers if it is signed, and withdraws the offer of any other release. Call it once the
 * agent has passed its health check.
 */
export function keepPlaced(stateDirectory: string): void {
  const offer = readPlaced(stateDirectory)?.offer;
  removeFile(join(stateDirectory, PLACED_NAME));
  if (offer?.build === buildIdentity.build) keepRelease(stateDirectory, offer);
  else if (keptRelease(stateDirectory)?.build !== buildIdentity.build) dropRelease(stateDirectory);
}

/** Deletes a release that failed its trial. */
export function forgetPlaced(stateDirectory: string): void {
  const offer = readPlaced(stateDirectory)?.offer;
  if (offer !== undefined) removeFile(incomingPath(stateDirectory, offer));
  removeFile(join(stateDirectory, PLACED_NAME));
}

function readPlaced(stateDirectory: string): Pushed | undefined {
  const bytes = readWholeFile(join(stateDirectory, PLACED_NAME), 2 * SIGNATURE_BYTES_MAX);
  return bytes === undefined ? undefined : pushedSchema.safeParse(jsonOf(textOf(bytes))).data;
}
