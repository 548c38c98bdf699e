/** Connects this process's terminal to one that an API method runs with `platform/workloads/terminal.ts`. */
import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import type { TerminalInput, TerminalOutput, TerminalSize } from '#agent/platform/workloads/terminal.ts';

type Open = (size: TerminalSize, body: AsyncIterable<Uint8Array>) => AsyncIterable<TerminalOutput>;

/**
 * Connects this terminal to a remote command, and resolves with its exit code. Raw mode starts with the first output,
 * so Ctrl-C works until then; with `isPiped` it never starts.
 */
export async function attachTerminal(open: Open, isPiped = false): Promise<number> {
  const { stdin, stdout, stderr } = process;
  const size = (): TerminalSize => ({ rows: stdout.rows || 24, columns: stdout.columns || 80 });
  const body = new PassThrough();
  const send = (input: TerminalInput): boolean => body.write(`${JSON.stringify(input)}\n`);
  const onKeys = (bytes: Buffer): void => {
    if (!send({ data: bytes.toString('base64') })) stdin.pause();
  };
  const onResize = (): void => {
    if (body.writable) send(size());
  };
  body.on('drain', () => stdin.resume());
  stdin.on('data', onKeys).once('end', () => body.end());
  // A confirmation prompt leaves standard input paused, and a listener does not resume it then.
  stdin.resume();
  stdout.on('resize', onResize);
  try {
    for await (const item of open(size(), body)) {
      if ('code' in item) return item.code;
      if (!isPiped && stdin.isTTY && !stdin.isRaw) stdin.setRawMode(true);
      const target = item.isError === true ? stderr : stdout;
      if (!target.write(Buffer.from(item.data, 'base64'))) await once(target, 'drain');
    }
    return 255;
  } finally {
    if (stdin.isTTY) stdin.setRawMode(false);
    stdin.off('data', onKeys).pause();
    stdout.off('resize', onResize);
    body.end();
  }
}
