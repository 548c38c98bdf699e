/** Runs replicas as children of the agent, on a machine without systemd. They stop with the agent, and their logs are kept in memory. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { DYNAMIC_UIDS, findAccount, grantedGroups, loginVariables, SANDBOX_USER } from '#agent/platform/sandbox/accounts.ts';
import { becomeAccount, becomeSandboxUser, signalGroup, withUserName, withVariables } from '#agent/platform/sandbox/become.ts';
import { carryOut, type Confined, grantWords, memoryOf, PATH } from '#agent/platform/sandbox/sandbox.ts';
import { withWatchdog } from '#agent/platform/watchdog.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import type { Assignment } from './records.ts';
import type { CursorLine, ProcessState, Supervisor } from './supervisor.ts';

/** Tasks use the lower part of the range. */
const FIRST_UID = DYNAMIC_UIDS.first + 2_048;

type Launch = Pick<Confined, 'argv' | 'cwd' | 'environment'>;

interface Supervised {
  state: ProcessState;
  ended?: Promise<void>;
  readonly stopping: AbortController;
}

export class ProcessSupervisor implements Supervisor {
  readonly #homes: string;
  readonly #runDirectory: string;
  readonly #running = new Map<string, Supervised>();
  readonly #logs = new Map<string, CursorLine[]>();
  readonly #uids = new Set<number>();
  /** Starts above the cursors of an earlier agent. */
  #sequence = Date.now() * 1_000;

  constructor(homes: string, runDirectory: string) {
    this.#homes = homes;
    this.#runDirectory = runDirectory;
  }

  async start(assignment: Assignment, secrets: Readonly<Record<string, string>>): Promise<void> {
    const launch = await this.#prepare(assignment, secrets);
    const supervised: Supervised = { state: { version: assignment.version, pid: 0, restarts: 0, exit: '' }, stopping: new AbortController() };
    this.#running.set(assignment.name, supervised);
    supervised.ended = this.#keepRunning(assignment.name, supervised, launch);
  }

  inspect(name: string): ProcessState | undefined {
    return this.#running.get(name)?.state;
  }

  async stop(name: string): Promise<void> {
    const supervised = this.#running.get(name);
    if (supervised === undefined) return;
    const signal = (kind: NodeJS.Signals): void => {
      if (supervised.state.pid !== 0) signalGroup(supervised.state.pid, kind);
    };
    supervised.stopping.abort();
    signal('SIGTERM');
    const killer = setTimeout(signal, LIMITS.stopGraceMs, 'SIGKILL');
    await supervised.ended;
    clearTimeout(killer);
    this.#running.delete(name);
  }

  logs(name: string, lines: number, after = '0'): readonly CursorLine[] {
    return (this.#logs.get(name) ?? []).filter(({ cursor }) => Number(cursor) > Number(after)).slice(-lines);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((name) => this.stop(name)));
  }

  async #prepare({ name, spec: { command, env, grant, memoryBytes } }: Assignment, secrets: Readonly<Record<string, string>>): Promise<Launch> {
    const home = join(this.#homes, name);
    const account = grant?.user === undefined ? undefined : findAccount(grant.user);
    mkdirSync(home, { recursive: true, mode: 0o700 });
    chmodSync(this.#homes, 0o711);
    const owner = statSync(home).uid;
    const uid = account?.uid ?? (owner >= FIRST_UID && owner <= DYNAMIC_UIDS.last ? owner : this.#unusedUid());
    if (uid !== owner) await new Promise<void>((resolve) => carryOut(['chown', '-hR', `${String(uid)}:${String(account?.gid ?? uid)}`, home], resolve));
    const limits = ['prlimit', `--data=${String(memoryOf({ memoryBytes: memoryBytes ?? null }))}`, '--core=0'];
    const passwd = join(this.#runDirectory, `service-${name}.passwd`);
    const become =
      account === undefined
        ? [...withUserName(uid, home, passwd), ...limits, `--nproc=${String(LIMITS.processesMax)}`, ...becomeSandboxUser(uid, grantedGroups(grant ?? {}))]
        : [...limits, ...becomeAccount(account)];
    return {
      argv: [...become, ...withVariables(env), ...grantWords(grant), '/bin/sh', '-c', 'exec "$@"', 'sh', ...command],
      cwd: home,
      environment: { ...secrets, PATH, LANG: 'C.UTF-8', ...loginVariables(account ?? { name: SANDBOX_USER, home }) },
    };
  }

  #unusedUid(): number {
    for (const name of readdirSync(this.#homes)) this.#uids.add(statSync(join(this.#homes, name)).uid);
    let uid = FIRST_UID;
    while (this.#uids.has(uid)) uid += 1;
    this.#uids.add(uid);
    return uid;
  }

  async #keepRunning(name: string, supervised: Supervised, launch: Launch): Promise<void> {
    const { signal } = supervised.stopping;
    for (let restarts = 0; !signal.aborted; restarts += 1) {
      const onStart = (pid: number): void => void (supervised.state = { ...supervised.state, pid, restarts });
      const exit = await this.#runOnce(name, launch, onStart).catch((error: unknown) => `did not start: ${messageOf(error)}`);
      supervised.state = { ...supervised.state, pid: 0, exit };
      await sleep(LIMITS.restartMs, undefined, { signal }).catch(() => undefined); // stopped
    }
  }

  async #runOnce(name: string, { argv, cwd, environment }: Launch, onStart: (pid: number) => void): Promise<string> {
    const child = spawn('/bin/sh', withWatchdog(argv), { cwd, env: environment, detached: true, stdio: ['ignore', 'pipe', 'pipe', 'pipe'] });
    const exited = once(child, 'exit');
    onStart(child.pid ?? 0);
    for (const stream of [child.stdout, child.stderr]) if (stream != null) this.#collect(name, stream);
    await exited;
    if (child.pid !== undefined) signalGroup(child.pid, 'SIGKILL');
    return child.exitCode === null ? `was killed by ${String(child.signalCode)}` : `exited with code ${String(child.exitCode)}`;
  }

  #collect(name: string, stream: Readable): void {
    const log = this.#logs.get(name) ?? [];
    this.#logs.set(name, log);
    let partial = '';
    const append = (chunk: string): void => {
      const lines = (partial + chunk)
        .split('\n')
        .slice(-LIMITS.logLinesMax - 1)
        .map((line) => line.slice(0, LIMITS.logLineCharactersMax));
      partial = lines.pop() ?? '';
      for (const text of lines) log.push({ at: Date.now(), text, cursor: String((this.#sequence += 1)) });
      log.splice(0, log.length - LIMITS.logLinesMax);
    };
    stream.setEncoding('utf8').on('data', append);
    stream.on('end', () => append(partial === '' ? '' : '\n'));
  }
}
