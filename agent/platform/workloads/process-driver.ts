/** Runs services as children of the agent, on a machine without systemd. They stop with the agent, and their logs are kept in memory. */
import { chmodSync, existsSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { systemClock } from '../time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { findAccount, grantedGroups, loginVariables, SANDBOX_USER, SERVICE_UIDS } from '../sandbox/accounts.ts';
import { becomeAccount, becomeSandboxUser, withUserName, withVariables } from '../sandbox/become.ts';
import { ControlGroup, memoryLimits, prepareGroups } from '../sandbox/control-groups.ts';
import { outputOf, spawnConfined, type Spawned } from '../sandbox/execution.ts';
import type { GroupPlace } from '../sandbox/group-places.ts';
import { SANDBOX_LIMITS } from '../sandbox/limits.ts';
import { inProcessGroup } from '../sandbox/process-group.ts';
import { type Confined, grantWords, memoryOf, PATH } from '../sandbox/sandbox.ts';
import type {
  CommandResult,
  DataFolder,
  Driver,
  LogQuery,
  OutputLine,
  ProcessState,
  ServiceWorkload,
} from './workloads.ts';
import { dataFolders, PortOwners, resultOf, type RunAsRoot } from './probes.ts';
import { cpuSeconds, residentBytes, sessionMembers } from './processes.ts';
import type { Exit } from './exit.ts';

const GROUP_PREFIX = 'robonet-service';
const LOG_LINES_MAX = 1_000;
/** The most stopped services whose logs stay in memory. */
const STOPPED_LOGS_MAX = 32;
const LINE_CHARACTERS_MAX = 2_000;
const TRUNCATED = '… (line too long)';

/** How to launch a service's commands. `argv` is the prefix that confines a command. */
type Prepared = Pick<Confined, 'argv' | 'cwd' | 'environment'> & { readonly sandboxUid: number | undefined };

interface Supervised {
  readonly spec: ServiceWorkload;
  readonly prepared: Prepared;
  readonly stopping: AbortController;
  state: ProcessState;
  child?: Spawned;
  ended?: Promise<void>;
}

const runAsRoot: RunAsRoot = async (script, words) =>
  (await outputOf(['/bin/sh', '-c', script, 'sh', ...words])).stdout;

let areGroupsPrepared = false;

export class ProcessDriver implements Driver {
  readonly #homes: string;
  readonly #runDirectory: string;
  readonly #places: readonly GroupPlace[];
  readonly #running = new Map<string, Supervised>();
  readonly #logs = new Map<string, OutputLine[]>();
  readonly #uids = new Set<number>();
  readonly #ports = new PortOwners(runAsRoot);
  /** The cursor of the last log line. It starts above the cursors of an earlier agent. */
  #sequence = systemClock.wall() * 1_000;

  constructor(homes: string, runDirectory: string, places: readonly GroupPlace[]) {
    this.#homes = homes;
    this.#runDirectory = runDirectory;
    this.#places = places;
  }

  async start(spec: ServiceWorkload): Promise<void> {
    const state = { version: spec.version, pid: 0, restarts: 0 };
    const supervised: Supervised = {
      spec,
      prepared: await this.#prepare(spec),
      state,
      stopping: new AbortController(),
    };
    this.#running.set(spec.name, supervised);
    supervised.ended = this.#keepRunning(supervised);
  }

  inspect(name: string): Promise<ProcessState | undefined> {
    const state = this.#running.get(name)?.state;
    if (state === undefined || state.pid === 0) return Promise.resolve(state);
    const pids = sessionMembers(state.pid);
    return Promise.resolve({ ...state, usage: { cpuSeconds: cpuSeconds(pids), memoryBytes: residentBytes(pids) } });
  }

  async stop(name: string): Promise<void> {
    const supervised = this.#running.get(name);
    if (supervised === undefined) return;
    supervised.stopping.abort();
    supervised.child?.stop();
    await supervised.ended;
    this.#running.delete(name);
  }

  adopt(): Promise<readonly string[]> {
    return Promise.resolve([...this.#running.keys()]);
  }

  logs(name: string, { lines, after, isFromStart, until = Infinity }: LogQuery): Promise<readonly OutputLine[]> {
    const log = (this.#logs.get(name) ?? []).filter(
      ({ cursor, at }) => Number(cursor) > Number(after ?? 0) && at <= until,
    );
    return Promise.resolve(after !== undefined || isFromStart === true ? log.slice(0, lines) : log.slice(-lines));
  }

  async exec({ name }: ServiceWorkload, command: readonly string[], timeoutMs: number): Promise<CommandResult> {
    const supervised = this.#running.get(name);
    if (supervised === undefined) throw new Error(`service ${name} is not running on this node`);
    return resultOf(this.#spawn(supervised, command, SANDBOX_LIMITS.graceMs), timeoutMs);
  }

  ownsPort(name: string, port: number): Promise<boolean> {
    const { prepared, state } = this.#running.get(name) ?? {};
    return this.#ports.owns(name, port, prepared?.sandboxUid, () =>
      state === undefined || state.pid === 0 ? [] : sessionMembers(state.pid),
    );
  }

  async folders(): Promise<readonly DataFolder[]> {
    return existsSync(this.#homes) ? dataFolders(runAsRoot, this.#homes, [this.#homes]) : [];
  }

  async close(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((name) => this.stop(name)));
  }

  async #prepare(spec: ServiceWorkload): Promise<Prepared> {
    const { name, environment, secrets, grant, processesMax } = spec;
    const home = join(this.#homes, name);
    const account = grant?.user === undefined ? undefined : findAccount(grant.user);
    if (!areGroupsPrepared) prepareGroups(this.#places, GROUP_PREFIX);
    areGroupsPrepared = true;
    mkdirSync(home, { recursive: true, mode: 0o700 });
    chmodSync(this.#homes, 0o711);
    const owner = statSync(home).uid;
    const uid = account?.uid ?? (owner >= SERVICE_UIDS.first && owner <= SERVICE_UIDS.last ? owner : this.#unusedUid());
    for (const folder of [home, ...Object.values(spec.volumes?.paths ?? {})])
      if (statSync(folder).uid !== uid)
        await outputOf(['chown', '-hR', `${String(uid)}:${String(account?.gid ?? uid)}`, folder], 0);
    const limits = ['prlimit', `--data=${String(memoryOf(spec))}`, '--core=0'];
    const passwd = join(this.#runDirectory, `service-${name}.passwd`);
    const become =
      account === undefined
        ? [
            ...withUserName(uid, home, passwd),
            ...limits,
            `--nproc=${String(processesMax)}`,
            ...becomeSandboxUser(uid, grantedGroups(grant ?? {})),
          ]
        : [...limits, ...becomeAccount(account)];
    return {
      argv: [...become, ...withVariables(environment), ...grantWords(grant), '/bin/sh', '-c', 'exec "$@"', 'sh'],
      cwd: home,
      environment: { ...secrets, PATH, LANG: 'C.UTF-8', ...loginVariables(account ?? { name: SANDBOX_USER, home }) },
      sandboxUid: account === undefined ? uid : undefined,
    };
  }

  #unusedUid(): number {
    for (const name of readdirSync(this.#homes)) this.#uids.add(statSync(join(this.#homes, name)).uid);
    let uid = SERVICE_UIDS.first;
    while (this.#uids.has(uid)) uid += 1;
    if (uid > SERVICE_UIDS.last)
      throw new Error(
        `no user id is free; delete the folders of removed services in ${this.#homes}, and restart the agent`,
      );
    this.#uids.add(uid);
    return uid;
  }

  #spawn({ spec, prepared }: Supervised, command: readonly string[], graceMs: number): Spawned {
    const group = new ControlGroup(this.#places, GROUP_PREFIX);
    const enter = group.create({ ...memoryLimits(memoryOf(spec)), 'pids.max': spec.processesMax }, () =>
      group.remove(),
    );
    const confined = inProcessGroup({ ...prepared, argv: [...enter, ...prepared.argv, ...command] }, graceMs);
    const cleanUp = (): void => {
      confined.cleanUp();
      group.signal('SIGKILL');
      group.remove();
    };
    return spawnConfined({ ...confined, cleanUp }, false);
  }

  async #keepRunning(supervised: Supervised): Promise<void> {
    const { signal } = supervised.stopping;
    for (let restarts = 0; !signal.aborted; restarts += 1) {
      const exit = await this.#runOnce(supervised, restarts).catch((error: unknown): Exit => ({
        kind: 'not-started',
        reason: messageOf(error),
      }));
      supervised.state = { ...supervised.state, pid: 0, exit };
      await systemClock.sleep(supervised.spec.restartMs, { signal }).catch(() => undefined); // stopped
    }
  }

  async #runOnce(supervised: Supervised, restarts: number): Promise<Exit> {
    const { spec } = supervised;
    supervised.child = this.#spawn(supervised, spec.command, spec.stopTimeoutMs);
    const child = supervised.child;
    supervised.state = { ...supervised.state, pid: child.pid, restarts };
    for (const stream of [child.stdout, child.stderr]) this.#collect(spec, stream);
    const code = await child.exited;
    return code === null ? { kind: 'killed', signal: String(child.killedBy()) } : { kind: 'exited', code };
  }

  #collect({ name, version }: ServiceWorkload, stream: Readable): void {
    const log = this.#logs.get(name) ?? [];
    this.#logs.set(name, log);
    const stopped = [...this.#logs.keys()].filter((each) => !this.#running.has(each));
    for (const each of stopped.slice(0, -STOPPED_LOGS_MAX)) this.#logs.delete(each);
    let partial = '';
    const append = (chunk: string): void => {
      const lines = (partial + chunk)
        .split('\n')
        .slice(-LOG_LINES_MAX - 1)
        .map((line) => (line.length > LINE_CHARACTERS_MAX ? line.slice(0, LINE_CHARACTERS_MAX) + TRUNCATED : line));
      partial = lines.pop() ?? '';
      for (const text of lines) {
        this.#sequence += 1;
        log.push({ at: systemClock.wall(), text, version, cursor: String(this.#sequence) });
      }
      log.splice(0, log.length - LOG_LINES_MAX);
    };
    stream.setEncoding('utf8').on('data', append);
    stream.on('end', () => append(partial === '' ? '' : '\n'));
  }
}
