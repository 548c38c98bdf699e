import { Transform } from 'node:stream';

/** The last line of a task's standard error if masking changed data that someone may keep. */
export const MASKED = {
  output: 'robonet: a secret in standard output was replaced by asterisks',
  files: 'robonet: a secret in a result file was replaced by asterisks',
} as const;

/** Replaces secrets in a task's output, also where one spans two chunks. `onMasked` learns whether it was after `filesMarker`. */
export function secretMask(secrets: readonly string[], onMasked?: (where: keyof typeof MASKED) => void, filesMarker?: string): Transform {
  const needles = secrets.filter(Boolean).map((secret) => Buffer.from(secret).toString('latin1'));
  const longest = Math.max(0, ...needles.map(({ length }) => length));
  let [held, passed, isInFiles] = ['', '', false];
  const mask = (text: string, where: keyof typeof MASKED): string => {
    // The length stays, because result files have announced their size.
    const masked = needles.reduce((rest, needle) => rest.replaceAll(needle, '*'.repeat(needle.length)), text);
    if (masked !== text) onMasked?.(where);
    return masked;
  };
  return new Transform({
    transform(chunk: Buffer, _encoding, done) {
      const plain = held + chunk.toString('latin1');
      const marker = isInFiles || filesMarker === undefined ? -1 : (passed + plain).indexOf(filesMarker);
      const filesAt = isInFiles ? 0 : marker === -1 ? plain.length : Math.max(0, marker - passed.length);
      isInFiles ||= marker !== -1;
      const text = mask(plain.slice(0, filesAt), 'output') + mask(plain.slice(filesAt), 'files');
      held = text.slice(Math.max(0, text.length - longest));
      while (held !== '' && !needles.some((needle) => needle.startsWith(held))) held = held.slice(1);
      const ready = text.slice(0, text.length - held.length);
      if (filesMarker !== undefined) passed = (passed + ready).slice(-filesMarker.length);
      done(null, Buffer.from(ready, 'latin1'));
    },
    flush: (done) => done(null, Buffer.from(held, 'latin1')),
  });
}
