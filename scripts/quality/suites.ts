/** The groups of test files that one vitest process runs, and the key under which a file's result is recorded. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { Checkout } from './checkout.ts';

export interface Suite {
  /** Projects of `vitest.config.ts`. */
  readonly projects: readonly string[];
  /** Which of the projects' files belong to the suite. By default all do. */
  readonly includes?: (file: string) => boolean;
  /** Environment variables that change what the tests do. They are part of the key under which results are recorded. */
  readonly settings?: Readonly<Record<string, string>>;
  /** A pattern for the names of the tests to run. It is part of the key under which results are recorded. */
  readonly testNames?: string;
  /** Source files on which every result depends, though no test imports them. */
  readonly sources?: readonly string[];
  /** Other inputs of every file, by name: the hashes of the executables, or the versions of packages. */
  readonly inputs?: () => Readonly<Record<string, string>>;
  /** Whether vitest runs inside the namespace of a virtual LAN. */
  readonly needsLan?: boolean;
}

export const VITEST = 'node_modules/vitest/vitest.mjs';

/** The suite's test files, relative to `root`. */
export function filesOf(root: string, { projects, includes = () => true, settings }: Suite): string[] {
  const words = [VITEST, 'list', '--filesOnly', '--json', ...projects.flatMap((name) => ['--project', name])];
  const env = { ...process.env, ...settings };
  const listing = execFileSync(process.execPath, words, { cwd: root, env, encoding: 'utf8' });
  const files = (JSON.parse(listing) as { readonly file: string }[]).map(({ file }) => relative(root, file));
  return files.filter(includes).toSorted();
}

/** The files of the checkout on which the result of a test file depends. */
export function inputsOf(checkout: Checkout, { sources = [] }: Suite, file: string): readonly string[] {
  return checkout.inputsOf([file, ...sources]);
}

export function keyOf(checkout: Checkout, suite: Suite, file: string): string {
  const others = { ...suite.settings, ...suite.inputs?.(), testNames: suite.testNames ?? '', arch: process.arch };
  return checkout.keyOf(inputsOf(checkout, suite, file), others);
}

/** The hashes of the executables that the last build has left in `dist/`. */
export function executablesIn(root: string): Readonly<Record<string, string>> {
  const path = join(root, 'dist', 'SHA256SUMS');
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [];
  return { executables: lines.filter((line) => /-linux-(?:x64|arm64)$/.test(line)).join('\n') };
}
