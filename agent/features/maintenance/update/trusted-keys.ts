/** The release keys that this machine trusts. */
import { join } from 'node:path';
import { CONFIG_DIRECTORY } from '#agent/platform/host/paths.ts';
import { Fault } from '#core/errors/fault.ts';
import { readPublicKeys, type ReleaseKey } from '#core/node/minisign.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { SIGNATURE_BYTES_MAX } from './limits.ts';

/** The service itself cannot write it. */
export const RELEASE_KEY_PATH = join(CONFIG_DIRECTORY, 'release.pub');

/** Throws if the file is unusable. */
export function trustedKeys(file = RELEASE_KEY_PATH): readonly ReleaseKey[] {
  const keys = readTextFile(file, SIGNATURE_BYTES_MAX);
  if (keys.kind === 'problem') throw new Fault('RN-AGENT-026', `${file} cannot be used: ${keys.why}`);
  return readPublicKeys(keys.text);
}
