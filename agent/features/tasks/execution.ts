/** A started task, whether it is a process in the task sandbox or a call to a skill that another feature provides. */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { inheritedDescriptorMask } from '#agent/platform/sandbox/descriptors.ts';
import type { Confined } from '#agent/platform/sandbox/sandbox.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { TaskOrder } from './task.ts';

export interface Execution {
  readonly stdin: Writable | null;
  readonly stdout: Readable;
  readonly stderr: Readable;
  /** Resolves with the exit code once both outputs have been read to their end. Rejects if the program could not be started. */
  readonly exited: Promise<number | null>;
  stop(): void;
}

/** Starts the skill that the order names, or returns undefined if it has no such skill. */
export type SkillProvider = (order: TaskOrder) => Execution | undefined;

/** Puts the object store between a task and its standard input and output. */
export interface StoreAttachment {
  /** With the stored inputs as its first files. */
  readonly order: TaskOrder;
  connect(child: Execution): Execution;
}

export type StoreAttacher = (order: TaskOrder) => Promise<StoreAttachment>;

export function usesStore({ fromStore, toStore }: Pick<TaskOrder, 'fromStore' | 'toStore'>): boolean {
  return fromStore !== undefined || toStore !== undefined;
}

export function spawnConfined(confined: Confined, hasInput: boolean): Execution {
  const [program = '', ...words] = confined.argv;
  let child: ChildProcessByStdio<Writable | null, Readable, Readable>;
  try {
    child = spawn(program, words, {
      cwd: confined.cwd,
      env: confined.environment,
      stdio: [hasInput ? 'pipe' : 'ignore', 'pipe', 'pipe', ...inheritedDescriptorMask()],
      detached: true,
    }) as typeof child;
  } catch (error) {
    confined.cleanUp();
    throw new Fault('RN-TASK-003', `the command cannot be started: ${messageOf(error)}`);
  }
  if (child.pid !== undefined) confined.started?.(child.pid);
  let hasExited = false;
  child.stdin?.on('error', () => undefined); // a command need not read all of its input
  child.on('exit', () => {
    hasExited = true;
    confined.cleanUp();
  });
  const exited = new Promise<number | null>((resolve, reject) => {
    child.on('close', resolve);
    child.on('error', (error) => {
      confined.cleanUp();
      reject(error);
    });
  });
  const stop = (): void => {
    if (child.pid !== undefined && !hasExited) confined.stop(child.pid);
  };
  return { stdin: child.stdin, stdout: child.stdout, stderr: child.stderr, exited, stop };
}
