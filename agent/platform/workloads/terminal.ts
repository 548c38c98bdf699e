/** Runs a command in a pseudo-terminal. `script` of util-linux owns it, inside the command's own confinement. */
import { singleQuoted } from '#core/terminal/quoting.ts';
import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import * as z from 'zod';
import type { Execution } from '../sandbox/execution.ts';

const dimension = z.int().min(1).max(9_999);

export const terminalSize = z.object({ rows: dimension, columns: dimension });
export type TerminalSize = z.infer<typeof terminalSize>;
/** A message to a terminal: keystrokes as base64 in `data`, or a new size. */
export const terminalInput = z.union([z.object({ data: z.base64() }), terminalSize]);
export type TerminalInput = z.infer<typeof terminalInput>;
export const terminalOutput = z.union([
  z.object({ data: z.string(), isError: z.boolean().optional() }),
  z.object({ code: z.int() }),
]);
export type TerminalOutput = z.infer<typeof terminalOutput>;

/**
 * A shell script that runs a command in a pseudo-terminal. Only a process in the same confinement may resize the
 * terminal, so keystrokes and sizes share standard input, as lines.
 */
const WRAPPER = `command -v script >/dev/null || { echo "robonet: a terminal needs the program script (package bsdutils)" >&2; exit 69; }
folder=$(mktemp -d) && mkfifo "$folder/keys" || exit 74
exec 3<&0
while read -r kind first second; do
  if [ "$kind" = keys ]; then printf "$first"; else stty -F "$(cat "$folder/tty")" rows "$first" cols "$second" 2>/dev/null; fi
done <&3 >"$folder/keys" &
ROBONET_TTY=$folder/tty SHELL=/bin/sh script -qefc "$1" /dev/null <"$folder/keys" 3<&-
code=$?
kill $! 2>/dev/null; rm -r "$folder"; exit $code`;

/**
 * Wraps a command so that it runs in a pseudo-terminal. Start the result with standard input attached, and pass it to
 * `driveTerminal`.
 */
export function inTerminal(command: readonly string[], { rows, columns }: TerminalSize): readonly string[] {
  const words = command.map(singleQuoted).join(' ');
  return [
    '/bin/sh',
    '-c',
    WRAPPER,
    'sh',
    `tty >"$ROBONET_TTY"; unset ROBONET_TTY; stty rows ${String(rows)} cols ${String(columns)}; exec ${words}`,
  ];
}

/**
 * Sends input to a command in a terminal, and yields its output and finally its exit code. The command is stopped when
 * the signal aborts or the input fails.
 */
export async function* driveTerminal(
  execution: Execution,
  input: AsyncIterable<TerminalInput>,
  signal: AbortSignal,
): AsyncGenerator<TerminalOutput> {
  const { stdin, stdout, stderr, exited } = execution;
  const stop = (): void => execution.stop();
  const type = async (): Promise<void> => {
    for await (const each of input) {
      const line =
        'data' in each
          ? `keys ${[...Buffer.from(each.data, 'base64')].map((byte) => `\\${byte.toString(8)}`).join('')}`
          : `size ${String(each.rows)} ${String(each.columns)}`;
      if (stdin?.write(`${line}\n`) === false) await once(stdin, 'drain', { signal });
    }
    stdin?.end();
  };
  const complaints: Buffer[] = [];
  stderr.on('data', (bytes: Buffer) => complaints.length < 16 && complaints.push(bytes));
  signal.addEventListener('abort', stop);
  type().catch(stop);
  try {
    if (signal.aborted) return;
    for await (const bytes of stdout as AsyncIterable<Buffer>) yield { data: bytes.toString('base64') };
    const code = await exited;
    if (complaints.length > 0) yield { data: Buffer.concat(complaints).toString('base64') };
    yield { code: code ?? 255 };
  } finally {
    signal.removeEventListener('abort', stop);
    stop();
  }
}

/** Like `driveTerminal` for a command without a terminal: bytes pass unchanged, and standard error stays apart. */
export async function* drivePipes(
  execution: Execution,
  input: AsyncIterable<TerminalInput>,
  signal: AbortSignal,
): AsyncGenerator<TerminalOutput> {
  const { stdin, stdout, stderr, exited } = execution;
  const stop = (): void => execution.stop();
  const feed = async (): Promise<void> => {
    for await (const each of input)
      if ('data' in each && stdin?.writable === true)
        await new Promise((resolve) => stdin.write(Buffer.from(each.data, 'base64'), resolve));
    stdin?.end();
  };
  const output = new PassThrough({ objectMode: true });
  const copy = async (source: AsyncIterable<Buffer>, isError: boolean): Promise<void> => {
    for await (const bytes of source)
      if (!output.write({ data: bytes.toString('base64'), isError })) await once(output, 'drain');
  };
  // A command may exit without reading all of its input.
  stdin?.on('error', () => undefined);
  signal.addEventListener('abort', stop);
  feed().catch(stop);
  Promise.all([copy(stdout, false), copy(stderr, true)]).then(
    () => output.end(),
    (error: unknown) => output.destroy(error as Error),
  );
  try {
    if (signal.aborted) return;
    yield* output as AsyncIterable<TerminalOutput>;
    yield { code: (await exited) ?? 255 };
  } finally {
    signal.removeEventListener('abort', stop);
    stop();
    for (const stream of [stdout, stderr]) stream.destroy();
  }
}

/** The input that `attachTerminal` sends as a request's body: one JSON object on each line. */
export async function* readTerminalInput(body: AsyncIterable<Uint8Array>): AsyncGenerator<TerminalInput> {
  let unread = '';
  for await (const bytes of body) {
    const lines = (unread + Buffer.from(bytes).toString('latin1')).split('\n');
    unread = lines.pop() ?? '';
    if (unread.length > 1_000_000) throw new Error('a line of terminal input is too long');
    for (const line of lines) yield terminalInput.parse(JSON.parse(line));
  }
}
