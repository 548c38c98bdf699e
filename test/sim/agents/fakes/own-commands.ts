/** Runs the `robonet` commands that an agent starts, such as a scheduled backup, as simulated processes. */
import { PassThrough } from 'node:stream';
import { finished } from 'node:stream/promises';
import { features } from '#agent/features.ts';
import { work } from '#agent/features/maintenance/backups/restore-worker.ts';
import { WorkloadRegistry } from '#agent/platform/workloads/registry.ts';
import { robonetProgram } from '#agent/program.ts';
import { runProgram } from '#core/node/command-line/run.ts';
import { currentProcess } from '../os/processes.ts';

function launch({ command, secrets: env }) {
  if (!command.includes('--socket')) throw new Error(`${command[0]} is not simulated`);
  const argv = command.slice(command.indexOf('--socket'));
  const agent = currentProcess();
  const child = agent.host.spawn();
  agent.resources.add(() => child.kill());
  const stdin = new PassThrough();
  const stdout = new PassThrough();
  const stderr = new PassThrough();
  const stopping = new AbortController();
  const { signal } = stopping;
  const write = (text) => agent.run(() => stdout.write(text));
  // The worker's command reads the real standard input.
  const main = () =>
    argv.at(-1) === 'worker'
      ? work(features, argv[1], stdin, { output: { raw: write, drained() {} }, env, signal })
      : runProgram(robonetProgram, { argv, env, stdout: { write }, stderr, signal });
  const exited = child.run(main).then(async (code = 0) => {
    child.kill();
    await finished(stdout.end());
    return code;
  });
  return { stdin, stdout, stderr, exited, stop: () => child.run(() => stopping.abort()), describeExit: () => 'ended' };
}

export function simulateOwnCommands(): void {
  WorkloadRegistry.prototype.launcher = () => Promise.resolve(launch);
}
