/** Stands in for the programs of tasks, shells and containers, which the simulator does not run, and watches the nodes' own files. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { PassThrough } from 'node:stream';
import { Launcher } from '#agent/features/work/plugins/runtime/launcher.ts';
import { WorkloadRegistry } from '#agent/platform/workloads/registry.ts';
import { FakeServiceManager } from '../sim/agents/fakes/service-manager.ts';
import { currentProcess } from '../sim/agents/os/processes.ts';

/** What a node's users configure. Its other files are records and caches, which its agent writes at any time. */
const OWN_SETTINGS = /^\/var\/lib\/robonet\/features\/(.*endpoint\.json|(?:forge|onboarding|secrets)\/.*)$/;

export interface Observer {
  /** An example's own program has started, or a node has replaced a file. */
  count(fact: string): void;
  /** The agents' workers, such as a backup's. */
  readonly workers: Set<object>;
}

/** `sleep` runs for the given seconds. Any other program prints a line and succeeds. */
function launch({ command }) {
  const stdout = new PassThrough();
  const stderr = new PassThrough();
  const { promise: exited, resolve } = Promise.withResolvers<number>();
  const end = (code: number): void => {
    stdout.end();
    stderr.end();
    setTimeout(resolve, 1, code);
  };
  stdout.write('done\n');
  setTimeout(end, command[0].endsWith('sleep') ? 1_000 * Number(command[1]) : 5, 0);
  const stdin = new PassThrough().resume();
  return { stdin, stdout, stderr, exited, stop: () => end(143), describeExit: () => 'ended', killedBy: () => null };
}

/** Call it after adding a machine, which installs the simulator's own launcher. */
export function replaceLauncher(observer: Observer): void {
  const { launcher } = WorkloadRegistry.prototype;
  WorkloadRegistry.prototype.launcher = async function () {
    const launchWorker = await launcher.call(this);
    return (spec) => {
      if (spec.command.includes('true')) observer.count('programs');
      if (spec.environment?.ROBONET_PROGRAM === undefined) return launch(spec);
      const worker = launchWorker(spec);
      observer.workers.add(worker);
      void worker.exited.then(() => observer.workers.delete(worker));
      return worker;
    };
  };
}

/** Call it before the first machine starts. Returns the function that undoes it. */
export function installStandIns(observer: Observer): () => void {
  const { open } = FakeServiceManager.prototype;
  const { renameSync } = fs;
  Launcher.prototype.check = () => ({ kind: 'systemd' });
  WorkloadRegistry.prototype.strictLauncher = async () => (spec) => ({
    ...launch(spec),
    limitCpu: async () => undefined,
  });
  FakeServiceManager.prototype.open = function () {
    const attach = async (app: string, _container: string, command: string[]) => {
      observer.count(`commands in ${app}`);
      return launch({ command });
    };
    return { ...open.call(this), attach };
  };
  fs.renameSync = (from, to: string) => {
    renameSync(from, to);
    const [, file] = OWN_SETTINGS.exec(to) ?? [];
    if (file !== undefined) observer.count(`file ${file} on ${currentProcess().host.name}`);
  };
  syncBuiltinESMExports();
  return () => {
    FakeServiceManager.prototype.open = open;
    fs.renameSync = renameSync;
  };
}
