import { bytesEqual } from '#core/bytes/bytes.ts';
import { FEDERATION_LIMITS } from '#mesh/federation/limits.ts';
import { encodeFields, readFields } from '#mesh/hcth/fields.ts';
import { TASK_LIMITS as LIMITS } from './limits.ts';

/** The result of a command that ran for another mesh, as it is sent back. It contains no machine names. */
export interface SiteOutcome {
  readonly exitCode: number;
  readonly stdout: Uint8Array;
  readonly stderr: Uint8Array;
  /** Output bytes that were cut off. */
  readonly moreBytes: number;
}

export const OUTPUT_BYTES_MAX = FEDERATION_LIMITS.messageBodyBytesMax - 64;

export function encodeSiteCommand(command: readonly string[]): Uint8Array {
  return encodeFields({ w: command });
}

export function decodeSiteCommand(body: Uint8Array): readonly string[] | undefined {
  const fields = readFields(body);
  const words = fields.list('w', LIMITS.wordsMax).filter((word) => typeof word === 'string' && !word.includes('\0'));
  const command = words.map(String);
  return fields.sound && command.length > 0 && bytesEqual(encodeSiteCommand(command), body) ? command : undefined;
}

export function encodeSiteOutcome({ exitCode, stdout, stderr, moreBytes }: SiteOutcome): Uint8Array {
  return encodeFields({ x: exitCode, o: stdout, e: stderr, n: moreBytes });
}

export function decodeSiteOutcome(body: Uint8Array): SiteOutcome | undefined {
  const fields = readFields(body);
  const outcome = {
    exitCode: fields.integer('x', 0, 255),
    stdout: fields.blob('o', OUTPUT_BYTES_MAX),
    stderr: fields.blob('e', OUTPUT_BYTES_MAX),
    moreBytes: fields.integer('n', 0, Number.MAX_SAFE_INTEGER),
  };
  return fields.sound ? outcome : undefined;
}
