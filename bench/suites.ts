/** Every benchmark suite by name. */
import { runColonize } from '#bench/colonize/run.ts';
import { runFootprint } from '#bench/footprint/run.ts';
import { joinLine, runJoins } from '#bench/joins/run.ts';
import { runMembership } from '#bench/membership/run.ts';
import { runStorage } from '#bench/storage/run.ts';
import { runWire } from '#bench/wire/run.ts';
import { runMapFiles, runOnAll, runTaskCpu, runTransfer } from '#bench/work/comparisons.ts';
import { runDispatch } from '#bench/work/dispatch.ts';
import { runWork } from '#bench/work/run.ts';
import { runFanOut, runScatter } from '#bench/work/scatter.ts';
import type { Suite, SuiteResult } from './suite.ts';
import {
  colonizeTable,
  dispatchTable,
  footprintTable,
  membershipTable,
  scatterTable,
  storageTable,
  wireTable,
  workTable,
} from './tables.ts';
import { runUseCases, useCaseTable } from './use-cases.ts';

export const suites: Readonly<Record<string, Suite>> = {
  'use-cases': ({ files }) => tabulate(runUseCases(files), useCaseTable),
  wire: async ({ brief, rounds, beside, say }) =>
    tabulate(await runWire({ isBrief: brief, rounds, beside, warmUpMs: 3_000, measureMs: 1_000, say }), wireTable),
  colonize: async ({ hosts, say }) => tabulate(await runColonize({ hostCounts: hosts, say }), colonizeTable),
  'plug-in': async (options) => (await import('./colonize/plug-in/run.ts')).run(options),
  footprint: async ({ idleSeconds = 60, say }) =>
    tabulate(
      await runFootprint({
        robonet: 'dist/robonet-linux-x64',
        arm64: 'dist/robonet-linux-arm64',
        node: process.execPath,
        starts: 15,
        idleSeconds,
        say,
      }),
      footprintTable,
    ),
  memory: async (options) => (await import('./memory/run.ts')).run(options),
  storage: ({ say }) =>
    tabulate(
      runStorage({ nodes: [{ peers: 1 }, { peers: 5 }, { peers: 20 }, { peers: 20, voters: 3 }], say }),
      storageTable,
    ),
  work: async ({ nodes = 50, rounds, say }) => {
    const rows = runWork();
    const dispatch = await runDispatch({ hosts: 5, rounds, say });
    const { rows: scatter } = await runScatter({ nodes, rounds, say });
    return {
      figures: { rows, dispatch, scatter },
      table: workTable(rows) + dispatchTable(dispatch) + scatterTable(scatter),
    };
  },
  'fan-out': runFanOut,
  sentinel: async (options) => (await import('./sentinel/run.ts')).run(options),
  'sentinel-throughput': async (options) => (await import('./sentinel/run.ts')).runThroughput(options),
  'sentinel-undo': async (options) => (await import('./sentinel/run.ts')).runUndo(options),
  'sentinel-honest': async (options) => (await import('./sentinel/run.ts')).runHonest(options),
  'sentinel-detection': async (options) => (await import('./sentinel/run.ts')).runDetection(options),
  sentences: async (options) => (await import('./sentences/run.ts')).run(options),
  ui: async (options) => (await import('./ui/run.ts')).run(options),
  voice: async (options) => (await import('./voice/run.ts')).runAccuracy(options),
  'voice-sentences': async (options) => (await import('./voice/sentences.ts')).run(options),
  'voice-latency': async (options) => (await import('./voice/run.ts')).runLatency(options),
  plugins: async (options) => (await import('./plugins/run.ts')).run(options),
  failover: async (options) => (await import('./failover/run.ts')).run(options),
  ingress: async (options) => (await import('./ingress/run.ts')).run(options),
  'ingress-fencing': async (options) => (await import('./ingress/run.ts')).runFencing(options),
  volumes: async (options) => (await import('./volumes/run.ts')).runFailover(options),
  'volumes-faults': async (options) => (await import('./volumes/run.ts')).runFaults(options),
  'volumes-size': async (options) => (await import('./volumes/run.ts')).runSize(options),
  'volumes-first-copy': async (options) => (await import('./volumes/run.ts')).runFirstCopy(options),
  'volumes-pgbench': async (options) => (await import('./volumes/run.ts')).runPgbench(options),
  'volumes-syncs': async (options) => (await import('./volumes/run-syncs.ts')).run(options),
  'volumes-cost': async (options) => (await import('./volumes/run.ts')).runCost(options),
  'full-disk': async (options) => (await import('./volumes/run.ts')).runFullDisk(options),
  updates: async (options) => (await import('./updates/run.ts')).run(options),
  workflows: async (options) => (await import('./workflows/run.ts')).run(options),
  pools: async (options) => (await import('./pools/run.ts')).run(options),
  objects: async (options) => (await import('./objects/run.ts')).runThroughput(options),
  'objects-scale': async (options) => (await import('./objects/run.ts')).runScale(options),
  monitoring: async (options) => (await import('./monitoring/run.ts')).run(options),
  'backups-library': async (options) => (await import('./backups/run.ts')).runLibrary(options),
  backups: async (options) => (await import('./backups/run.ts')).run(options),
  config: async (options) => (await import('./config/run.ts')).run(options),
  compose: async (options) => (await import('./compose/run.ts')).run(options),
  containers: async (options) => (await import('./containers/run.ts')).run(options),
  forge: async (options) => (await import('./forge/run.ts')).run(options),
  transfer: ({ rounds }) => runTransfer(rounds, 'aes'),
  'transfer-without-aes': ({ rounds }) => runTransfer(rounds, 'no-aes'),
  'map-files': ({ rounds, brief }) => runMapFiles(rounds, brief),
  'run-all': ({ rounds }) => runOnAll(rounds),
  'task-cpu': ({ rounds }) => runTaskCpu(rounds),
  membership: async ({ agents, rounds, idleSeconds = 30, say }) =>
    tabulate(await runMembership({ agents, rounds, idleSeconds, say }), membershipTable),
  joins: async ({ joiners, say }) => tabulate(await runJoins(joiners, say), (rows) => rows.map(joinLine).join('\n')),
  kv: async (options) => (await import('./decisions/run.ts')).runWrites(options),
  decisions: async (options) => (await import('./decisions/run.ts')).runFailover(options),
  devices: async (options) => (await import('./devices/run.ts')).run(options),
  disks: async (options) => (await import('./disks/run.ts')).run(options),
  everyday: async (options) => (await import('./everyday/run.ts')).run(options),
  jobs: async (options) => (await import('./jobs/run.ts')).run(options),
  builds: async (options) => (await import('./everyday/run.ts')).runBuilds(options),
  household: async (options) => (await import('./household/run.ts')).run(options),
  'idle-app': async (options) => (await import('./idle-app/run.ts')).run(options),
  pressure: async (options) => (await import('./pressure/run.ts')).run(options),
  relay: async (options) => (await import('./relay/run.ts')).run(options),
  sites: async (options) => (await import('./sites/run.ts')).run(options),
  'small-board': async (options) => (await import('./small-board/run.ts')).run(options),
  soak: async (options) => (await import('./soak/run.ts')).run(options),
};

function tabulate<Rows>(rows: Rows, render: (rows: Rows) => string): SuiteResult {
  return { figures: rows, table: render(rows) };
}
