/** `robonet doctor bundle`. */
import { open, rm } from 'node:fs/promises';
import { clientFor } from '#agent/cli/connection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import type { Section } from './contract.ts';
import { CONTENTS_NOTE, fileNameAt, textOfSection } from './file.ts';

export async function writeBundle(invocation: Invocation, { output, signal }: VerbContext): Promise<ExitCode> {
  const file = invocation.argument(0) ?? fileNameAt(systemClock.wall());
  const nodes = invocation.texts('on');
  const handle = await open(file, 'wx', 0o600).catch((error: unknown) => {
    throw new Fault(ERROR_CODE.invalidCommandLine, `${file} cannot be created: ${messageOf(error)}`, {
      cause: error,
      next: 'Name a new file in a folder that you can write to.',
    });
  });
  const missing: Section[] = [];
  let bytes = 0;
  try {
    for await (const section of clientFor(invocation).stream('support.bundle', { nodes }, { signal })) {
      output.progress(printable(`collected ${section.title}`));
      const text = textOfSection(section);
      await handle.appendFile(text);
      bytes += Buffer.byteLength(text);
      if (section.isMissing) missing.push(section);
    }
  } catch (error) {
    await rm(file, { force: true });
    throw error;
  } finally {
    output.progress('');
    await handle.close();
  }
  for (const { title, text } of missing) output.note(printable(`Not collected: ${title}: ${text}`));
  output.document('doctor-bundle', { file, bytes, missing: missing.map(({ title }) => title) });
  output.line(`Wrote ${file} (${formatBytes(bytes)}).`, CONTENTS_NOTE);
  return missing.length === 0 ? EXIT.ok : EXIT.partlyFailed;
}
