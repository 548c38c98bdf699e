/**
 * `npm run bench`: everything measured beside its peers in one run. Prints tables, writes dist/bench.json.
 *
 *   npm run bench                       all suites
 *   npm run bench -- wire --rounds 7    one suite
 *   npm run bench -- membership --agents 5,10,30
 *   npm run bench -- use-cases --files mesh-04,queue
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { cpus, totalmem } from 'node:os';
import { parseArgs } from 'node:util';
import { runColonize } from './colonize/run.ts';
import { measureFloor } from './decisions/floor.ts';
import { runDecisions } from './decisions/run.ts';
import { runFootprint } from './footprint/run.ts';
import { joinLine, runJoins } from './joins/run.ts';
import { runMembership } from './membership/run.ts';
import { runStorage } from './storage/run.ts';
import { colonizeTable, decisionTable, dispatchTable, footprintTable, membershipTable, scatterTable, storageTable, wireTable, workTable } from './tables.ts';
import { runUseCases, useCaseTable } from './use-cases.ts';
import { runWire } from './wire/run.ts';
import { runTaskCpu, runTransfer } from './work/comparisons.ts';
import { runDispatch } from './work/dispatch.ts';
import { runWork } from './work/run.ts';
import { runScatter } from './work/scatter.ts';

const SUITES = ['use-cases', 'wire', 'colonize', 'footprint', 'storage', 'work', 'transfer', 'task-cpu', 'membership', 'joins', 'decisions'] as const;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '5' },
    brief: { type: 'boolean', default: false },
    hosts: { type: 'string', default: '1,5,10' },
    agents: { type: 'string', default: '5,30' },
    joiners: { type: 'string', default: '50' },
    nodes: { type: 'string', default: '50' },
    files: { type: 'string' },
    'idle-seconds': { type: 'string' },
  },
});
const unknown = positionals.filter((name) => !SUITES.some((suite) => suite === name));
if (unknown.length > 0) {
  process.stderr.write(`bench: unknown suite ${unknown.join(', ')}; there are ${SUITES.join(', ')}\n`);
  process.exit(64);
}
const wanted = positionals.length === 0 ? SUITES : SUITES.filter((suite) => positionals.includes(suite));
const say = (line: string): void => void process.stderr.write(`${line}\n`);
const print = (text: string): void => void process.stdout.write(`${text}\n`);
const results: Record<string, unknown> = {
  at: new Date().toISOString(),
  machine: { cpu: cpus()[0]?.model ?? 'unknown', cores: cpus().length, memoryGb: Math.round(totalmem() / 1e9), node: process.version },
};

for (const suite of wanted) {
  if (suite === 'wire') {
    const rows = await runWire({ isBrief: values.brief, rounds: Number(values.rounds), warmUpMs: 3_000, measureMs: 1_000, say });
    results[suite] = rows;
    print(wireTable(rows));
  } else if (suite === 'use-cases') {
    const rows = runUseCases(values.files?.split(',') ?? []);
    results[suite] = rows;
    print(useCaseTable(rows));
  } else if (suite === 'colonize') {
    const rows = await runColonize({ hostCounts: values.hosts.split(',').map(Number), say });
    results[suite] = rows;
    print(colonizeTable(rows));
  } else if (suite === 'work') {
    const [rows, dispatch] = [runWork(), await runDispatch({ hosts: 5, rounds: Number(values.rounds), say })];
    const scatter = await runScatter({ nodes: Number(values.nodes), rounds: Number(values.rounds), say });
    results[suite] = { rows, dispatch, scatter };
    print(workTable(rows) + dispatchTable(dispatch) + scatterTable(scatter));
  } else if (suite === 'joins') {
    const rows = await runJoins(values.joiners.split(',').map(Number), say);
    results[suite] = rows;
    print(rows.map(joinLine).join('\n'));
  } else if (suite === 'transfer' || suite === 'task-cpu') {
    const { figures, table } = await (suite === 'transfer' ? runTransfer : runTaskCpu)(Number(values.rounds));
    results[suite] = figures;
    print(table);
  } else if (suite === 'membership') {
    const idleSeconds = Number(values['idle-seconds'] ?? 30);
    const rows = await runMembership({ agents: values.agents.split(',').map(Number), rounds: Number(values.rounds), idleSeconds, say });
    results[suite] = rows;
    print(membershipTable(rows));
  } else if (suite === 'decisions') {
    const rows = await runDecisions({ rounds: Number(values.rounds), inFlight: [1, 64, 256], measureMs: 3_000, say });
    results[suite] = rows;
    print(decisionTable(rows) + measureFloor());
  } else if (suite === 'storage') {
    const rows = runStorage({ nodes: [{ peers: 1 }, { peers: 5 }, { peers: 20 }, { peers: 20, voters: 3 }], say });
    results[suite] = rows;
    print(storageTable(rows));
  } else {
    const rows = await runFootprint({
      robonet: 'dist/robonet-linux-x64',
      arm64: 'dist/robonet-linux-arm64',
      node: process.execPath,
      starts: 15,
      idleSeconds: Number(values['idle-seconds'] ?? 60),
      say,
    });
    results[suite] = rows;
    print(footprintTable(rows));
  }
}

mkdirSync('dist', { recursive: true });
writeFileSync('dist/bench.json', `${JSON.stringify(results, null, 2)}\n`);
say('written: dist/bench.json');
