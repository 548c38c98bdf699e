/** The release keys that this machine trusts (docs/reference/releases.md#keys). */
import { join } from 'node:path';
import { CONFIG_DIRECTORY } from '#agent/platform/host/paths.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { readPublicKeys, type ReleaseKey } from '#core/node/minisign.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { SIGNATURE_BYTES_MAX } from '../public/limits.ts';
import type { Publisher } from '../public/manifest.ts';

/** The `Publisher` as JSON, which the bundler defines for a published release. */
declare const ROBONET_PUBLISHER: string;

/** The owner's file of trusted release keys. The agent's systemd service cannot write it. */
export const RELEASE_KEY_PATH = join(CONFIG_DIRECTORY, 'release.pub');

export function publisher(): Publisher | undefined {
  return typeof ROBONET_PUBLISHER === 'string' ? (JSON.parse(ROBONET_PUBLISHER) as Publisher) : undefined;
}

/**
 * Returns the keys to trust. The owner's file replaces the built-in keys, but any key of the publisher in that file
 * stands for the publisher's present keys.
 */
export function combineKeys(owners: string | undefined, { keys, formerKeys }: Publisher): string {
  const lines = owners?.trim().split(/[\r\n]+/) ?? keys;
  const publishers = [...keys, ...formerKeys];
  return lines.flatMap((line) => (publishers.includes(line.trim()) ? keys : line)).join('\n');
}

/**
 * Returns the text of the trusted release keys. Throws if the file is unusable, or is missing and no key is built in.
 */
export function trustedKeyText(file = RELEASE_KEY_PATH): string {
  const builtIn = file === RELEASE_KEY_PATH ? publisher() : undefined;
  const read = readTextFile(file, SIGNATURE_BYTES_MAX);
  if (read.kind === 'text') return builtIn === undefined ? read.text : combineKeys(read.text, builtIn);
  if (read.missing && builtIn !== undefined) return combineKeys(undefined, builtIn);
  throw new Fault(ERROR_CODE.noReleaseSigningKey, `${file} cannot be used: ${read.why}`);
}

export function trustedKeys(file?: string): readonly ReleaseKey[] {
  return readPublicKeys(trustedKeyText(file));
}
