#!/usr/bin/env node
/**
 * Both commands of the npm package. It runs the program of its own name: the executable if the package has one for this
 * system, and otherwise the script. On Linux, npm-postinstall.mjs replaces this file, unless npm runs no scripts.
 */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { constants } from 'node:os';
import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';

const NODE_MIN = 24;
const EXIT_UNAVAILABLE = 69;

const path = fileURLToPath(import.meta.url);
const executable = `${path}-${process.platform}-${process.arch}`;

if (existsSync(executable)) {
  const words = process.argv.slice(2);
  const child = spawn(executable, words, { stdio: 'inherit' });
  // A terminal sends Ctrl-C to both processes.
  process.on('SIGINT', () => undefined);
  for (const signal of ['SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal));
  child.on('exit', (code, signal) => process.exit(code ?? 128 + constants.signals[signal]));
} else if (Number.parseInt(process.versions.node, 10) >= NODE_MIN) {
  createRequire(import.meta.url)(`${path}.cjs`);
} else {
  process.stderr.write(`${basename(path)}: this is Node ${process.versions.node}. Install ${NODE_MIN} or newer.\n`);
  process.exitCode = EXIT_UNAVAILABLE;
}
