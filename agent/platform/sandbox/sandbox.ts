/** A sandbox runs a command without privileges, within resource limits, and can stop every process that it started. */
import { spawn } from 'node:child_process';
import { machineMemoryBytes } from '#core/node/memory-budget.ts';
import type { Grant } from './grant.ts';
import { SANDBOX_LIMITS as LIMITS } from './limits.ts';

export interface SandboxCommand {
  /** Unique among running commands. */
  readonly id: string;
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  /** The memory limit, or null for the default share of the machine's memory. */
  readonly memoryBytes: number | null;
  /** Files to create in the working directory. Their contents are read from the start of standard input. */
  readonly files?:
    | readonly { readonly name: string; readonly bytes: number; readonly isExecutable: boolean }[]
    | undefined;
  /** True if the command runs for a federated mesh, which must not learn the machine's name. */
  readonly isGuest?: boolean | undefined;
  /**
   * True if the command's input must stay open while the agent stops. systemd otherwise ends the process that passes it
   * on, together with the agent's other children. Such a command must exit at the end of its input.
   */
  readonly runsWhileAgentStops?: boolean | undefined;
  /** Permissions beyond the default sandbox. The caller must have checked that they are approved. */
  readonly grant?: Grant | undefined;
  /**
   * Runs the command in this loaded container image, without a grant or secrets. `needsFolder` gives it an empty
   * working directory.
   */
  readonly container?: { readonly digest: string; readonly needsFolder: boolean } | undefined;
  /** Approved environment variables that must not appear in any argument list. */
  readonly secrets?: Readonly<Record<string, string>> | undefined;
}

/** A command in a sandbox, ready to be started. */
export interface Confined {
  readonly argv: readonly string[];
  readonly cwd: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** If true, the command's process group is killed when the process that started it ends. */
  readonly diesWithParent?: boolean;
  /** True if the spawned process only waits for the command, which keeps running if that process is killed. */
  readonly outlivesLauncher?: boolean;
  /** Call with the id of the process that was started. */
  started?(group: number): void;
  /** Sends SIGTERM to all of the command's processes, and SIGKILL after the grace period. `group` is the started process, which leads its process group. */
  stop(group: number): void;
  /** Call after the command has exited: kills what it left running, unless `isEmpty` says that there is nothing. */
  cleanUp(isEmpty?: boolean): void;
}

export type Sandbox = (order: SandboxCommand) => Confined;

export const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
/** A shell wraps each command, so that a signal or a missing program gives the usual exit code. It does not interpret the command's arguments. */
const SHELL: readonly string[] = ['/bin/sh', '-c', '"$@"; exit $?', 'sh'];
/**
 * A shell script that reads exactly the announced bytes from standard input into files in the working directory. The
 * command gets the rest of the input.
 */
const TAKE_FILES = `while [ "$1" != -- ]; do
  head -c "$1" > "./$2" && [ "$(wc -c < "./$2")" -eq "$1" ] || { echo "the file $2 arrived incomplete: the command was not started" >&2; exit 74; }
  chmod "$3" "./$2"; shift 3
done; shift; exec "$@"`;

/**
 * A shell script that checks access to the granted paths. It runs inside the sandbox, because only there are the
 * command's permissions known.
 */
const CHECK_GRANT = `fail() { echo "robonet: $1" >&2; exit 77; }
while [ "$1" != -- ]; do
  [ -e "$2" ] || fail "$2 does not exist on this node, or only another --user can reach it"
  case $1 in
    device) [ -r "$2" ] || [ -w "$2" ] || fail "cannot open $2; add --user with an account that can";;
    write) [ -w "$2" ] || fail "cannot write to $2; add --user $(stat -Lc %U "$2"), or make it writable for a group other than root";;
    workdir) cd "$2" || fail "cannot enter $2; add --user with an account that can";;
  esac; shift 2
done; shift; exec "$@"`;

/** A prefix that checks the granted paths and enters the working directory. */
export function grantWords({ devices = [], write = [], workdir }: Grant = {}): readonly string[] {
  const checks = [
    ...devices.flatMap((path) => ['device', path]),
    ...write.flatMap((path) => ['write', path]),
    ...(workdir === undefined ? [] : ['workdir', workdir]),
  ];
  return checks.length === 0 ? [] : ['/bin/sh', '-c', CHECK_GRANT, 'sh', ...checks, '--'];
}

/** The argument list to run once privileges are dropped. */
export function wordsOf({
  command,
  files = [],
  grant,
}: Pick<SandboxCommand, 'command' | 'files' | 'grant'>): readonly string[] {
  if (files.length === 0) return [...SHELL, ...grantWords(grant), ...command];
  const announced = files.flatMap(({ name, bytes, isExecutable }) => [
    String(bytes),
    name,
    isExecutable ? '700' : '600',
  ]);
  return [...SHELL, ...grantWords(grant), '/bin/sh', '-c', TAKE_FILES, 'sh', ...announced, '--', ...command];
}

/** The command's memory limit on this machine. */
export function memoryOf({ memoryBytes }: Pick<SandboxCommand, 'memoryBytes'>): number {
  return Math.min(
    memoryBytes ?? Infinity,
    Math.floor(machineMemoryBytes() * (memoryBytes === null ? LIMITS.memoryShareDefault : LIMITS.memoryShareMax)),
  );
}

/** Runs a program of this machine, and discards its output. */
export function carryOut([program = '', ...words]: readonly string[], after: () => void = () => undefined): void {
  const child = spawn(program, words, { stdio: 'ignore', cwd: '/', env: { PATH } });
  child.on('error', after);
  child.on('close', after);
}
