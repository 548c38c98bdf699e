/**
 * The wire benchmark: measures the rate, CPU time and latency of requests between two processes. All systems run
 * interleaved in the same run, and it reports medians and ratios.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { median } from '../statistics.ts';
import { inTurns } from '../turns.ts';
import type { Measure, Phase } from './process.ts';
import type { WireSystem } from './system.ts';
import { systems } from './systems.ts';
import { robonet } from './systems/robonet.ts';

export interface WireRow {
  readonly system: string;
  readonly bytes: number;
  readonly inFlight: number;
  readonly perSecond: number;
  readonly cpuUsPerCall: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly rounds: number;
}

export interface WireOptions {
  /** Whether to measure only roboNet and HTTP/JSON, with 256 bytes. */
  readonly isBrief: boolean;
  /** The path of another roboNet checkout, to compare with instead of the other systems. */
  readonly beside?: string | undefined;
  readonly rounds: number;
  readonly warmUpMs: number;
  readonly measureMs: number;
  readonly say: (line: string) => void;
}

type Contestant = WireSystem & { readonly label?: string; readonly script?: string };

interface Running {
  readonly name: string;
  readonly server: ChildProcess;
  readonly client: ChildProcess;
}

type Sample = Phase & { readonly totalCpuUs: number };

export const OTHER_BUILD = 'other build';
/**
 * The number and length of the turns when two builds are compared. They differ by less than the machine's speed varies,
 * so they take short turns.
 */
const BUILD_TURNS = { turns: 10, turnMs: 200 };

/** The measured cases: four payload sizes with 64 requests in flight, and 256 bytes with a single request. */
const CASES: readonly Pick<Measure, 'bytes' | 'inFlight'>[] = [
  { bytes: 64, inFlight: 64 },
  { bytes: 256, inFlight: 64 },
  { bytes: 1_024, inFlight: 64 },
  { bytes: 16_384, inFlight: 64 },
  { bytes: 256, inFlight: 1 },
];

/** Run all systems over all cases; one row per system and case. */
export async function runWire(options: WireOptions): Promise<readonly WireRow[]> {
  const samples = new Map<string, Sample[]>();
  const { turns, turnMs } = options.beside === undefined ? { turns: 1, turnMs: options.measureMs } : BUILD_TURNS;
  for (let round = 0; round < options.rounds; round += 1) {
    for (const group of groupsOf(options)) {
      const running = await Promise.all(group.map(connect));
      for (const wanted of CASES.filter(({ bytes }) => !options.isBrief || bytes === 256)) {
        for (const system of inTurns(running, turns))
          await measure(system, { ...wanted, warmUpMs: 0, measureMs: options.warmUpMs / turns });
        for (const system of inTurns(running, turns)) {
          const sample = await measure(system, { ...wanted, warmUpMs: 0, measureMs: turnMs });
          const key = JSON.stringify([system.name, wanted.bytes, wanted.inFlight]);
          samples.set(key, [...(samples.get(key) ?? []), sample]);
        }
      }
      for (const { name, client, server } of running) {
        options.say(`round ${String(round + 1)}/${String(options.rounds)}: ${name}`);
        await stop(client);
        await stop(server);
      }
    }
  }
  return [...samples].map(([key, phases]) => {
    const [system, bytes, inFlight] = JSON.parse(key) as [string, number, number];
    return {
      system,
      bytes,
      inFlight,
      perSecond: median(phases.map((phase) => (phase.calls / phase.wallMs) * 1_000)),
      cpuUsPerCall: median(phases.map((phase) => phase.totalCpuUs / phase.calls)),
      p50Ms: median(phases.map((phase) => phase.p50Ms)),
      p99Ms: median(phases.map((phase) => phase.p99Ms)),
      rounds: options.rounds,
    };
  });
}

/** Returns the systems to measure, in groups whose processes run at the same time. */
function groupsOf({ isBrief, beside }: WireOptions): readonly (readonly Contestant[])[] {
  if (beside === undefined)
    return systems.filter(({ name }) => !isBrief || /^(HTTP|roboNet)/.test(name)).map((system) => [system]);
  return [[robonet, { ...robonet, label: OTHER_BUILD, script: join(beside, 'bench/wire/process.ts') }]];
}

async function connect(system: Contestant): Promise<Running> {
  const server = start('server', system, '');
  const { address } = await answer<{ address: unknown }>(server);
  const client = start('client', system, JSON.stringify(address));
  await answer(client);
  return { name: system.label ?? system.name, server, client };
}

async function measure({ name, server, client }: Running, wanted: Measure): Promise<Sample> {
  const cpuBefore = await serverCpu(server);
  client.send(wanted);
  const phase = await answer<Phase>(client);
  const serverUs = (await serverCpu(server)) - cpuBefore;
  if (serverUs <= 0) throw new Error(`${name}: the server's CPU clock did not move`);
  return { ...phase, totalCpuUs: phase.cpuUs + serverUs };
}

function start(
  role: string,
  { name, engineFlags = [], environment, script }: Contestant,
  address: string,
): ChildProcess {
  const execArgv = [...process.execArgv, ...engineFlags];
  return fork(script ?? new URL('process.ts', import.meta.url), [role, name, address], {
    execArgv,
    env: { ...process.env, ...environment },
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
}

async function answer<T>(child: ChildProcess): Promise<T> {
  const listening = new AbortController();
  try {
    const exited = once(child, 'exit', { signal: listening.signal }).then(([code]) => {
      throw new Error(`a benchmark process ended early with code ${String(code)}`);
    });
    const answered = once(child, 'message', { signal: listening.signal }) as Promise<[T]>;
    const [message] = await Promise.race([answered, exited]);
    return message;
  } finally {
    listening.abort();
  }
}

async function serverCpu(server: ChildProcess): Promise<number> {
  server.send('cpu');
  return (await answer<{ cpuUs: number }>(server)).cpuUs;
}

async function stop(child: ChildProcess): Promise<void> {
  const exited = once(child, 'exit');
  child.send('close');
  const timer = setTimeout(() => child.kill('SIGKILL'), 3_000);
  await exited;
  clearTimeout(timer);
}
