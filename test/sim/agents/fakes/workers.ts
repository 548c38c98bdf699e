/** Runs the worker of backups and restores as a simulated process. */
import { PassThrough } from 'node:stream';
import { json } from 'node:stream/consumers';
import { finished } from 'node:stream/promises';
import { features } from '#agent/features.ts';
import { work } from '#agent/features/maintenance/backups/worker/main.ts';
import { WorkloadRegistry } from '#agent/platform/workloads/registry.ts';
import { currentProcess } from '../os/processes.ts';
import { isAddressScript, runAddressScript } from './floating-addresses.ts';
import { simulateRemoteTargets } from './remote-targets.ts';

/** The latest ones. */
export const workerTasks = [];

function launch(workload) {
  if (isAddressScript(workload)) return runAddressScript(workload);
  const { command, environment } = workload;
  if (environment.ROBONET_PROGRAM !== 'backup-worker') throw new Error(`${command[0]} is not simulated`);
  const agent = currentProcess();
  const child = agent.host.spawn();
  agent.resources.add(() => child.kill());
  const stdin = new PassThrough();
  const stdout = new PassThrough();
  const stderr = new PassThrough();
  const stopping = new AbortController();
  const { signal } = stopping;
  const emit = (event) => agent.run(() => stdout.write(`${JSON.stringify(event)}\n`));
  const main = async () => {
    const input = await json(stdin);
    workerTasks.splice(0, workerTasks.length - 10);
    workerTasks.push(input.task);
    return work(input, async () => features, emit, signal);
  };
  const exited = child.run(main).then(async (code = 0) => {
    child.kill();
    await finished(stdout.end());
    return code;
  });
  return { stdin, stdout, stderr, exited, stop: () => child.run(() => stopping.abort()), describeExit: () => 'ended' };
}

export function simulateWorkers(): void {
  simulateRemoteTargets();
  WorkloadRegistry.prototype.launcher = () => Promise.resolve(launch);
}
