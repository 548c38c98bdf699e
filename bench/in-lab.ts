/** One measurement in a lab of its own, with nobody else's machines in it. */
import { spawn } from 'node:child_process';

/** Runs a script inside a new lab; it prints its result as a JSON document on its last line. */
export async function measuredInLab(script: string, ...args: readonly string[]): Promise<unknown> {
  const child = spawn(process.execPath, ['scripts/lab-shell.ts', '--', process.execPath, script, ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let text = '';
  child.stdout.on('data', (chunk: Buffer) => {
    text += chunk.toString();
  });
  const code = await new Promise<number>((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (exit) => resolve(exit ?? 1));
  });
  if (code !== 0) throw new Error(`${[script, ...args].join(' ')} failed with ${String(code)}: ${text}`);
  return JSON.parse(text.trim().split('\n').at(-1) ?? '');
}
