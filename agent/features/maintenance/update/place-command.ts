/** `robonet agent place` (hidden): installs a release that the mesh ordered and the agent downloaded. Runs with full privileges before the agent starts. */
import { rm } from 'node:fs/promises';
import { STATE_DIRECTORY } from '#agent/platform/host/paths.ts';
import { selfCommand } from '#agent/platform/host/self-command.ts';
import { incomingPath, releaseInUse } from './install/kept.ts';
import { refuseOlder, signedAt } from './install/offer.ts';
import { freshPath, placeRelease } from './install/place.ts';
import { noteRefusal, takePushed } from './install/pushed.ts';
import { unpackRelease } from './install/release.ts';
import { RELEASE_KEY_PATH } from './install/trusted-keys.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { replaceFile } from '#core/node/disk.ts';

/**
 * Verifies and installs the downloaded release. If verification fails, nothing changes and the current agent starts.
 */
export async function placePushed(): Promise<undefined> {
  const pushed = takePushed(STATE_DIRECTORY);
  const [executable = '', ...words] = selfCommand();
  if (pushed === undefined || words.length > 0) return undefined;
  const { offer, expected } = pushed;
  const file = incomingPath(STATE_DIRECTORY, offer);
  const signatureFile = `${file}.minisig`;
  const fresh = freshPath(executable);
  try {
    replaceFile(signatureFile, utf8(offer.signature));
    const { release } = await unpackRelease({ file, signatureFile, keyFile: RELEASE_KEY_PATH }, fresh);
    if (release.build !== offer.build)
      throw new Fault(
        ERROR_CODE.releaseForAnotherMachine,
        `${file} is release ${release.version} (${release.build}), not the approved one`,
      );
    refuseOlder({ ...release, signedAt: signedAt(offer.signature) }, releaseInUse(STATE_DIRECTORY));
    placeRelease({ executable, stateDirectory: STATE_DIRECTORY, from: buildIdentity, to: release, expected });
  } catch (error) {
    noteRefusal(STATE_DIRECTORY, messageOf(error));
    throw error;
  } finally {
    for (const path of [fresh, signatureFile]) await rm(path, { force: true });
  }
  return undefined;
}
