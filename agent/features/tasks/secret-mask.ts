import { Transform } from 'node:stream';

/** Replaces secrets in a task's output, also where one spans two chunks. */
export function secretMask(secrets: readonly string[]): Transform {
  const needles = secrets.filter(Boolean).map((secret) => Buffer.from(secret).toString('latin1'));
  const longest = Math.max(0, ...needles.map(({ length }) => length));
  let held = '';
  return new Transform({
    transform(chunk: Buffer, _encoding, done) {
      // The length stays, because result files have announced their size.
      const text = needles.reduce((rest, needle) => rest.replaceAll(needle, '*'.repeat(needle.length)), held + chunk.toString('latin1'));
      held = text.slice(Math.max(0, text.length - longest));
      while (held !== '' && !needles.some((needle) => needle.startsWith(held))) held = held.slice(1);
      done(null, Buffer.from(text.slice(0, text.length - held.length), 'latin1'));
    },
    flush: (done) => done(null, Buffer.from(held, 'latin1')),
  });
}
