import { runAsRoot } from '#agent/platform/workloads/root-script.ts';

export const outputOf = (script: string, ...words: readonly string[]): Promise<string> => runAsRoot({ script, words });

export async function run(script: string, ...words: readonly string[]): Promise<void> {
  await outputOf(script, ...words);
}

export async function linesOf(script: string, ...words: readonly string[]): Promise<readonly string[]> {
  return (await outputOf(script, ...words)).split('\n').filter(Boolean);
}

/** Runs a root script that ends each path with a zero byte, and returns the paths. */
export async function pathsOf(script: string, ...words: readonly string[]): Promise<readonly string[]> {
  return (await outputOf(script, ...words)).split('\0').filter(Boolean);
}

/** Runs a root script, and returns whether it printed anything. */
export async function ask(script: string, ...words: readonly string[]): Promise<boolean> {
  return (await outputOf(script, ...words)) !== '';
}
