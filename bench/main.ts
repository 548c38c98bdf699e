/**
 * `npm run bench`: runs the benchmark suites, each beside the programs that it is compared with. help.txt lists the
 * suites and options.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { cpus, totalmem } from 'node:os';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import type { SuiteOptions } from './suite.ts';
import { suites } from './suites.ts';

const SUITES = Object.keys(suites);

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '5' },
    brief: { type: 'boolean', default: false },
    hosts: { type: 'string', default: '1,5,10' },
    agents: { type: 'string', default: '5,30' },
    joiners: { type: 'string', default: '50' },
    nodes: { type: 'string' },
    files: { type: 'string' },
    'idle-seconds': { type: 'string' },
    photos: { type: 'string' },
    apps: { type: 'string' },
    faults: { type: 'string' },
    moves: { type: 'string' },
    megabytes: { type: 'string' },
    parts: { type: 'string' },
    minutes: { type: 'string' },
    beside: { type: 'string' },
  },
});
const unknown = positionals.filter((name) => !SUITES.some((suite) => suite === name));
if (unknown.length > 0) {
  process.stderr.write(`bench: unknown suite ${unknown.join(', ')}; there are ${SUITES.join(', ')}\n`);
  process.exit(64);
}
const say = (line: string): void => void process.stderr.write(`${line}\n`);
const results: Record<string, unknown> = {
  at: new Date().toISOString(),
  machine: {
    cpu: cpus()[0]?.model ?? 'unknown',
    cores: cpus().length,
    memoryGb: Math.round(totalmem() / 1e9),
    node: process.version,
  },
};

const numbers = (list: string): readonly number[] => list.split(',').map(Number);
const options: SuiteOptions = {
  rounds: Number(values.rounds),
  brief: values.brief,
  hosts: numbers(values.hosts),
  agents: numbers(values.agents),
  joiners: numbers(values.joiners),
  nodes: values.nodes === undefined ? undefined : Number(values.nodes),
  files: values.files?.split(',') ?? [],
  idleSeconds: values['idle-seconds'] === undefined ? undefined : Number(values['idle-seconds']),
  minutes: values.minutes === undefined ? undefined : Number(values.minutes),
  photos: values.photos === undefined ? undefined : Number(values.photos),
  apps: values.apps === undefined ? undefined : Number(values.apps),
  faults: values.faults === undefined ? undefined : Number(values.faults),
  moves: values.moves === undefined ? undefined : Number(values.moves),
  megabytes: values.megabytes === undefined ? undefined : Number(values.megabytes),
  parts: values.parts?.split(','),
  beside: values.beside === undefined ? undefined : resolve(values.beside),
  say,
};

// The suites measure the executables, so these must match the sources.
if (process.env['ROBONET_DIST'] === undefined) {
  const flags =
    positionals.length === 0 || positionals.some((name) => ['colonize', 'plug-in'].includes(name)) ? ['--release'] : [];
  if (['everyday', 'household', 'plug-in', 'sites'].includes(positionals.join()))
    flags.push('--only', `agent-${process.arch},provision-${process.arch}`);
  execFileSync(process.execPath, ['scripts/build.ts', '--quiet', ...flags], { stdio: 'inherit' });
}

for (const [name, run] of Object.entries(suites)) {
  if (positionals.length > 0 && !positionals.includes(name)) continue;
  const { figures, table } = await run(options);
  results[name] = figures;
  process.stdout.write(`${table}\n`);
}

mkdirSync('dist', { recursive: true });
writeFileSync('dist/bench.json', `${JSON.stringify(results, null, 2)}\n`);
say('written: dist/bench.json');
