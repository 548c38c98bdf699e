import { Transform } from 'node:stream';
import { formsOf, isCommonLine } from '#agent/platform/config/redactor.ts';

/** The warnings that end a task's standard error if masking has changed its standard output or a result file. */
export const MASKED = {
  output: 'robonet: a secret in standard output was replaced by asterisks',
  files: 'robonet: a secret in a result file was replaced by asterisks',
} as const;

/**
 * Returns a stream that replaces secrets in a task's output with asterisks, also where a secret spans two chunks.
 * `onMasked` is called with `files` for a secret after `filesMarker`, and with `output` otherwise.
 */
export function secretMask(
  secrets: readonly string[],
  onMasked?: (where: keyof typeof MASKED) => void,
  filesMarker?: string,
): Transform {
  // Common lines of a multi-line secret are not masked alone. Unlike a log, a task's output may be data, which that
  // would damage.
  const forms = secrets.flatMap((secret) =>
    formsOf(secret).filter((form) => form === secret.trim() || form === secret || !isCommonLine(form)),
  );
  const needles = [...new Set(forms)].map((form) => Buffer.from(form).toString('latin1'));
  /** The end of the output that may begin a secret, as it was written and as masked so far. */
  let held = { plain: '', masked: Buffer.alloc(0) };
  let passed = '';
  let isInFiles = false;
  return new Transform({
    transform(chunk: Buffer, _encoding, done) {
      const plain = held.plain + chunk.toString('latin1');
      const masked = Buffer.concat([held.masked, chunk]);
      const marker = isInFiles || filesMarker === undefined ? -1 : (passed + plain).indexOf(filesMarker);
      const filesAt = isInFiles ? 0 : marker === -1 ? plain.length : Math.max(0, marker - passed.length);
      isInFiles ||= marker !== -1;
      for (const needle of needles)
        for (
          let at = plain.indexOf(needle, held.plain.length - needle.length + 1);
          at !== -1;
          at = plain.indexOf(needle, at + needle.length)
        ) {
          // The length stays, because result files have announced their size.
          masked.fill('*', at, at + needle.length);
          onMasked?.(at < filesAt ? 'output' : 'files');
        }
      const ready = Math.min(plain.length, ...needles.map((needle) => partialMatchAt(plain, needle)));
      held = { plain: plain.slice(ready), masked: masked.subarray(ready) };
      if (filesMarker !== undefined) passed = (passed + plain.slice(0, ready)).slice(-filesMarker.length);
      done(null, masked.subarray(0, ready));
    },
    flush: (done) => done(null, held.masked),
  });
}

/** Returns the index at which `text` ends with an incomplete `needle`, or the length of `text` if it does not. */
function partialMatchAt(text: string, needle: string): number {
  const first = needle.charAt(0);
  let at = text.indexOf(first, text.length - needle.length + 1);
  while (at !== -1 && !needle.startsWith(text.slice(at))) at = text.indexOf(first, at + 1);
  return at === -1 ? text.length : at;
}
