/** Runs each service as a transient systemd unit, which does not depend on the agent. */
import { singleQuoted } from '#core/terminal/quoting.ts';
import { hash, randomBytes } from 'node:crypto';
import { chmodSync, existsSync, lstatSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { SECOND } from '#core/time/time.ts';
import { outputOf, spawnConfined } from '../sandbox/execution.ts';
import { grantWords, wordsOf } from '../sandbox/sandbox.ts';
import { attachedUnit } from '../sandbox/systemd-sandbox.ts';
import { listUnits, systemdRun } from '../sandbox/systemd-run.ts';
import { sandboxedUnit, writePasswd } from '../sandbox/systemd-unit.ts';
import { systemdHasController } from '../sandbox/this-machine.ts';
import type {
  CommandResult,
  DataFolder,
  Driver,
  LogQuery,
  OutputLine,
  ProcessState,
  ServiceWorkload,
} from './workloads.ts';
import { containerUnit, podmanName } from './container-arguments.ts';
import { ServiceFolder } from './container-folder.ts';
import { CONTAINER_DATA } from './containers.ts';
import { dataFolders, PortOwners, resultOf, type RunAsRoot } from './probes.ts';
import { readProc, residentBytes } from './processes.ts';
import type { Exit } from './exit.ts';
import { LOG_LIMIT_PROPERTIES } from './log-limit.ts';
import { OWNER_SCRIPT } from './shell/scripts.ts';
import { rootShells } from './root-shell.ts';
import { GateSetup } from './sync-gate-setup.ts';

/**
 * The prefix of a service's unit. Earlier and later agents find units, versions and folders by this and the following
 * names.
 */
const UNIT_PREFIX = 'robonet-service-';
export const DESCRIPTION_PREFIX = 'roboNet service ';
const STATE_FOLDER = 'robonet-services';
const HOMES = `/var/lib/${STATE_FOLDER}`;
/** Where systemd keeps the folders of dynamic users. `HOMES` links to them. */
const PRIVATE_HOMES = `/var/lib/private/${STATE_FOLDER}`;

export const TRANSIENT_UNITS = '/run/systemd/transient';
const CLD_EXITED = '1';
const UNIT_NOT_LOADED = 5;
/** systemd's journal messages for "out of memory" and "process could not be executed". */
const CAUSES = ['fe6faa94e7774663a0da52717891d8ef', '641257651c1b4ec9a8624d7a40a9e1e7'];

/** journald's message that it has dropped a unit's lines. It comes with the next line that journald accepts. */
const DROPPED = 'a596d6fe7bfa4994828e72309e95d61e';

/** The most JSON that one forward read of the journal returns. */
const PAGE_BYTES_MAX = 4 * 1024 ** 2;

/** A journal entry as JSON. journalctl gives a message with control characters as bytes. */
const journalEntry = z.object({
  __CURSOR: z.string(),
  __REALTIME_TIMESTAMP: z.string(),
  MESSAGE: z.union([z.string(), z.array(z.int())]).catch(''),
  N_DROPPED: z.string().optional().catch(undefined),
  ROBONET_VERSION: z.string().optional().catch(undefined),
  CONTAINER_NAME: z.string().optional().catch(undefined),
});

export const unitOf = (name: string): string => `${UNIT_PREFIX}${name}.service`;

/** False if systemd has no transient unit of this name. It takes no process to find that out. */
export const mayBeLoaded = (unit: string): boolean =>
  !existsSync(TRANSIENT_UNITS) || existsSync(join(TRANSIENT_UNITS, unit));

/** Runs a script in a root shell, because the agent itself has given up the right to read other users' files. */
const runAsRoot: RunAsRoot = async (script, words) =>
  String(await rootShells.run(['timeout', '60', '/bin/sh', '-c', script, 'sh', ...words]));

export class SystemdDriver implements Driver {
  readonly #runDirectory: string;
  readonly #ports = new PortOwners(runAsRoot);

  constructor(runDirectory: string) {
    this.#runDirectory = runDirectory;
  }

  async start(spec: ServiceWorkload): Promise<void> {
    const { name, version, command, grant } = spec;
    const script = this.#fileOf(name, 'sh');
    const setup = new GateSetup(this.#runDirectory);
    const gate =
      spec.volumes?.fence === undefined ? undefined : await setup.gateCommand(name, grant?.user === undefined);
    const words = [...(gate?.prefix ?? []), ...grantWords(grant), '/bin/sh', '-c', 'exec "$@"', 'sh', ...command];
    writeFileSync(script, `exec ${words.map(singleQuoted).join(' ')}\n`);
    chmodSync(script, 0o644);
    writePasswd(this.#fileOf(name, 'passwd'), join(HOMES, name));
    const unit = this.#confined(spec, this.#fileOf(name, 'env'), [
      'Restart=always',
      `RestartSec=${String(spec.restartMs)}ms`,
      'StartLimitIntervalSec=0',
      `TimeoutStopSec=${String(spec.stopTimeoutMs)}ms`,
      'CPUAccounting=yes',
      'IOAccounting=yes',
      `SyslogIdentifier=${name}`,
      `LogExtraFields=ROBONET_VERSION=${version}`,
      ...LOG_LIMIT_PROPERTIES,
      ...this.#volumeProperties(spec),
      ...(gate?.properties ?? []),
    ]);
    await run(
      systemdRun({
        ...unit,
        name: unitOf(name),
        description: DESCRIPTION_PREFIX + version,
        mode: 'supervised',
        command: ['/bin/sh', script],
      }),
    );
  }

  async inspect(name: string): Promise<ProcessState | undefined> {
    // An app that waits for its volumes is inspected often.
    if (!mayBeLoaded(unitOf(name))) return undefined;
    const unit = await show(
      name,
      'LoadState,Description,MainPID,NRestarts,Result,ExecMainCode,ExecMainStatus,ExecStart,CPUUsageNSec,MemoryCurrent',
    );
    if (unit('LoadState') !== 'loaded') return undefined;
    const pid = Number(unit('MainPID'));
    // Units of earlier agents have a `$` in their command and may be unable to start again. Each is replaced once it has exited anyway.
    if (pid === 0 && unit('ExecStart').includes('$')) return this.stop(name).then(() => undefined);
    // An unknown figure is "[not set]" or 2^64 - 1.
    const figure = (key: string): number => (Number(unit(key)) < 2 ** 63 ? Number(unit(key)) : 0);
    return {
      version: unit('Description').slice(DESCRIPTION_PREFIX.length),
      pid,
      restarts: Number(unit('NRestarts')),
      exit: pid === 0 ? exitOf(unit) : undefined,
      usage: {
        cpuSeconds: figure('CPUUsageNSec') / 1e9,
        memoryBytes:
          figure('MemoryCurrent') || (pid === 0 ? 0 : residentBytes(pidsOf(await show(name, 'ControlGroup')))),
      },
    };
  }

  async stop(name: string): Promise<void> {
    await run(['systemctl', 'stop', unitOf(name)], { acceptedCode: UNIT_NOT_LOADED, timeoutMs: 0 });
    for (const extension of ['env', 'links', 'mounts', 'owner', 'passwd', 'sh'])
      rmSync(this.#fileOf(name, extension), { force: true, recursive: true });
  }

  async adopt(): Promise<readonly string[]> {
    return (await listUnits(unitOf('*'))).map((unit) => unit.slice(UNIT_PREFIX.length, -'.service'.length));
  }

  async logs(name: string, query: LogQuery): Promise<readonly OutputLine[]> {
    const { lines, after, container, since, until } = query;
    const isForward = after !== undefined || query.isFromStart === true;
    const start = since === undefined ? [] : [`--since=@${String(Math.floor(since / SECOND))}`];
    const range = [
      // Only with --reverse does every version of journalctl take the last lines of a period.
      ...(isForward ? [] : ['--reverse', `--lines=${String(lines)}`]),
      ...(after === undefined ? start : [`--cursor=${after}`]),
      ...(until === undefined ? [] : [`--until=@${String(Math.ceil(until / SECOND))}`]),
    ];
    // The first entry may be the one with the cursor.
    const firstEntries = `"$@" | head -n ${String(lines + 1)} | head -c ${String(PAGE_BYTES_MAX)}`;
    const own = [
      `_SYSTEMD_UNIT=${unitOf(name)}`,
      '+',
      `UNIT=${unitOf(name)}`,
      '_UID=0',
      ...CAUSES.map((id) => `MESSAGE_ID=${id}`),
    ];
    const ofContainers = [`CONTAINER_TAG=${unitOf(name)}`, '_UID=0'];
    const matches =
      container === undefined
        ? [...own, '+', ...ofContainers]
        : [...ofContainers, `CONTAINER_NAME=${podmanName(name, container)}`];
    const folder = new ServiceFolder(join(this.#runDirectory, 'containers', name));
    const containers = container === undefined ? folder.readPlan().containers.map((each) => each.name) : [container];
    const units = [unitOf(name), ...containers.map((each) => containerUnit(name, each))];
    const gaps = [`MESSAGE_ID=${DROPPED}`, '_TRANSPORT=driver', ...units.map((unit) => `OBJECT_SYSTEMD_UNIT=${unit}`)];
    const text = await run([
      ...(isForward ? ['sh', '-c', firstEntries, 'sh'] : []),
      'journalctl',
      '--quiet',
      // Without it, journalctl leaves out a message above 4 KB.
      '--all',
      '--output=json',
      '--output-fields=MESSAGE,ROBONET_VERSION,CONTAINER_NAME,N_DROPPED',
      ...range,
      ...matches,
      '+',
      ...gaps,
    ]);
    // What follows the last line break is empty, or an entry that was cut off.
    const entries = text.split('\n').slice(0, -1).map(parseEntry);
    return isForward ? entries.filter(({ cursor }) => cursor !== after).slice(0, lines) : entries.reverse();
  }

  async exec(spec: ServiceWorkload, command: readonly string[], timeoutMs: number): Promise<CommandResult> {
    const user = (await show(spec.name, 'User'))('User');
    // As another user, the command would take over the service's folder.
    if (user === '') throw new Error(`service ${spec.name} is not running on this node`);
    const name = `robonet-check-${randomBytes(8).toString('hex')}.service`;
    const secretsFile = join(this.#runDirectory, `${name}.env`);
    const unit = this.#confined(spec, secretsFile, [
      `User=${user}`,
      `JoinsNamespaceOf=${unitOf(spec.name)}`,
      `RuntimeMaxSec=${String(timeoutMs + 5 * SECOND)}ms`,
      'TimeoutStopSec=1s',
      ...readProc(this.#fileOf(spec.name, 'mounts')).split('\n').filter(Boolean).map(decodeURIComponent),
      'LogLevelMax=notice',
    ]);
    const check = {
      ...unit,
      name,
      description: `roboNet check of service ${spec.name}`,
      command: wordsOf({ command, grant: spec.grant }),
    };
    return resultOf(spawnConfined(attachedUnit(check, secretsFile), false), timeoutMs);
  }

  async ownsPort(name: string, port: number): Promise<boolean> {
    const unit = await show(name, 'DynamicUser,UID,ControlGroup');
    return this.#ports.owns(name, port, unit('DynamicUser') === 'yes' ? Number(unit('UID')) : undefined, () =>
      pidsOf(unit),
    );
  }

  async folders(): Promise<readonly DataFolder[]> {
    return [
      ...(existsSync(HOMES) ? await dataFolders(runAsRoot, HOMES, [PRIVATE_HOMES, HOMES]) : []),
      ...(existsSync(CONTAINER_DATA) ? await dataFolders(runAsRoot, CONTAINER_DATA, [CONTAINER_DATA]) : []),
    ];
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  #confined(spec: ServiceWorkload, secretsFile: string, more: readonly string[]): ReturnType<typeof sandboxedUnit> {
    const { name, environment, secrets, processesMax } = spec;
    return sandboxedUnit({
      ...spec,
      // A file keeps the values exact across `daemon-reload`.
      environment: {},
      secrets: { ...environment, ...secrets },
      home: join(HOMES, name),
      passwdFile: this.#fileOf(name, 'passwd'),
      secretsFile,
      aliasOf: (folder) => this.#withoutSpaces(name, folder),
      hasMemoryController: systemdHasController('memory'),
      properties: [
        `StateDirectory=${STATE_FOLDER}/${name}`,
        'StateDirectoryMode=0700',
        // systemd 257 mounts a dynamic user's folder noexec.
        `ExecPaths=-${join(PRIVATE_HOMES, name)}`,
        `TasksMax=${String(processesMax)}`,
        ...more,
      ],
    });
  }

  /** Mounts each volume into the home. `exec` reads the mounts from a file, because it may run in a later agent. */
  #volumeProperties({ name, volumes, grant }: ServiceWorkload): readonly string[] {
    if (volumes === undefined) return [];
    const home = join(grant?.user === undefined ? PRIVATE_HOMES : HOMES, name);
    const paths = Object.entries(volumes.paths).map(
      ([volume, path]) => [volume, this.#withoutSpaces(name, path)] as const,
    );
    const fence = volumes.fence === undefined ? [] : [`BindsTo=${volumes.fence}`, `After=${volumes.fence}`];
    const mounts = paths.map(([volume, path]) => `BindPaths=${path}:${join(home, volume)}`);
    writeFileSync(this.#fileOf(name, 'mounts'), mounts.map(encodeURIComponent).join('\n'));
    writeFileSync(this.#fileOf(name, 'owner'), OWNER_SCRIPT);
    const reference = `robonet-owner-${name}`;
    const owner = `ExecStartPre=+/bin/sh ${this.#fileOf(name, 'owner')} /run/${reference} ${paths.map(([, path]) => path).join(' ')}`;
    return [...fence, ...mounts, `RuntimeDirectory=${reference}`, owner, 'TimeoutStartSec=infinity'];
  }

  /**
   * Returns the folder's path, or a link to it if the path has spaces. After `daemon-reload`, systemd would split such
   * a path and mount other folders. It follows a link on both sides of a mount.
   */
  #withoutSpaces(name: string, folder: string): string {
    if (!folder.includes(' ')) return folder;
    const links = this.#fileOf(name, 'links');
    const link = join(links, hash('sha256', folder).slice(0, 16));
    mkdirSync(links, { recursive: true });
    if (lstatSync(link, { throwIfNoEntry: false }) === undefined) symlinkSync(folder, link);
    return link;
  }

  #fileOf(name: string, extension: string): string {
    return join(this.#runDirectory, `${unitOf(name)}.${extension}`);
  }
}

type Properties = (key: string) => string;

async function show(name: string, keys: string): Promise<Properties> {
  const shown = await run(['systemctl', 'show', `--property=${keys}`, unitOf(name)]);
  return (key) => new RegExp(`^${key}=(.*)$`, 'm').exec(shown)?.[1] ?? '';
}

function exitOf(unit: Properties): Exit {
  if (unit('Result') === 'oom-kill') return { kind: 'out-of-memory' };
  const status = unit('ExecMainStatus');
  return unit('ExecMainCode') === CLD_EXITED
    ? { kind: 'exited', code: Number(status) }
    : { kind: 'killed', signal: status };
}

function pidsOf(unit: Properties): readonly number[] {
  const group = unit('ControlGroup');
  const file = ['/sys/fs/cgroup', '/sys/fs/cgroup/systemd']
    .map((root) => join(root, group, 'cgroup.procs'))
    .find(existsSync);
  return group === '' || file === undefined ? [] : (readProc(file).match(/\d+/g) ?? []).map(Number);
}

export function parseEntry(json: string): OutputLine {
  const {
    __CURSOR: cursor,
    __REALTIME_TIMESTAMP: micros,
    MESSAGE: message,
    ROBONET_VERSION: version,
    CONTAINER_NAME: name,
    N_DROPPED: dropped,
  } = journalEntry.parse(JSON.parse(json));
  const text = typeof message === 'string' ? message : Buffer.from(message).toString();
  const ofContainer = name !== undefined && {
    container: name.slice(name.indexOf('.') + 1),
    text: text.replace(/\r?\n$/, ''),
  };
  return {
    cursor,
    at: Math.floor(Number(micros) / 1_000),
    text: dropped === undefined ? text : `(${dropped} lines were dropped here, because they came too fast)`,
    ...(version !== undefined && { version }),
    ...ofContainer,
  };
}

export async function run(
  command: readonly string[],
  { acceptedCode = 0, timeoutMs }: { acceptedCode?: number; timeoutMs?: number } = {},
): Promise<string> {
  const { code, stdout, stderr } = await outputOf(command, timeoutMs);
  if (code !== 0 && code !== acceptedCode)
    throw new Error(`${command[0] ?? ''} failed: ${stderr.trim() || String(code)}`);
  return stdout;
}
