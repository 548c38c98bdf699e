/** The host process of a JavaScript plugin. It runs inside the sandbox, and exchanges lines of JSON with the agent on standard input and output. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setFlagsFromString } from 'node:v8';
import { runInThisContext } from 'node:vm';
import { systemClock } from '#agent/platform/time/clock.ts';
import { listFiles, moduleSource, permissionFor, readText, resolveModule } from './files.ts';
import { type Bridge, guest } from './guest.ts';

/** Runs a plugin in the given engine, `node` or `quickjs`. Resolves when the agent closes standard input. */
export async function serve([engine, dataBytes, ...readable]: readonly string[]): Promise<undefined> {
  const send = (message: string): void => void process.stdout.write(`${message}\n`);
  const permitted = (path: unknown): string => {
    const permission = permissionFor(String(path), readable);
    if (permission === 'granted') send(JSON.stringify({ type: 'used', permission: 'read' }));
    if (permission !== 'denied') return String(path);
    send(JSON.stringify({ type: 'denied', attempt: `read ${String(path)}` }));
    throw new Error(`not permitted to read ${String(path)}`);
  };
  const operations = new Map<string, (input: Readonly<Record<string, unknown>>) => unknown>([
    ['resolve', ({ specifier }) => resolveModule(String(specifier))],
    ['read', ({ path }) => readText(permitted(path))],
    ['list', ({ path }) => listFiles(permitted(path))],
    [
      'timer',
      ({ id, ms }) => void systemClock.after(Number(ms), () => receive(JSON.stringify({ type: 'timer', id }))).unref(),
    ],
  ]);
  const invoke = (operation: string, input: string): string => {
    try {
      return JSON.stringify({ value: operations.get(operation)?.(JSON.parse(input) as Record<string, unknown>) });
    } catch (error) {
      return JSON.stringify({ error: error instanceof Error ? error.message : String(error) });
    }
  };
  const compile = (file: string): ReturnType<Bridge['compile']> =>
    runInThisContext(moduleSource(file), { filename: file }) as ReturnType<Bridge['compile']>;
  // Optimising QuickJS's interpreter loop takes more memory than the tier allows.
  if (engine === 'quickjs') setFlagsFromString('--liftoff-only');
  const receive: (message: string) => void =
    engine === 'node'
      ? guest({ send, invoke, compile, builtIn: (name) => process.getBuiltinModule(name) })
      : await (await import('./quickjs.ts')).startQuickJs({ send, invoke });
  if (Number(dataBytes) > 0) limitData(Number(dataBytes));
  send(JSON.stringify({ type: 'booted' }));
  await new Promise((resolve) => createInterface({ input: process.stdin }).on('line', receive).on('close', resolve));
  return undefined;
}

/**
 * Lets this process use `bytes` of data memory, for kernels without a cgroup memory controller. The limit is raised by
 * what V8 has reserved but not used, hundreds of megabytes, because RLIMIT_DATA counts that too.
 */
function limitData(bytes: number): void {
  const status = readFileSync('/proc/self/status', 'utf8');
  const field = (name: string): number => Number(new RegExp(`${name}:\\s+(\\d+)`).exec(status)?.[1]) * 1_024;
  execFileSync('prlimit', [
    `--pid=${String(process.pid)}`,
    `--data=${String(field('VmData') - field('RssAnon') + bytes)}`,
  ]);
}
