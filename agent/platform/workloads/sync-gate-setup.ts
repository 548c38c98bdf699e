/** Starts the listener, and connects the writers of a service's volumes to it. */
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { outputOf } from '../sandbox/execution.ts';
import { PATH } from '../sandbox/sandbox.ts';
import { invocationOf, systemdRun } from '../sandbox/systemd-run.ts';
import { readProc } from './processes.ts';
import { GATE_ENTER, GATE_LISTENER, GATE_START } from './shell/scripts.ts';

const PERL = '/usr/bin/perl';
const UNIT = 'robonet-sync-gate.service';
/** `$EXIT_UNUSED` in shell/sync-gate/listener.pl. */
const EXIT_UNUSED = '3';

/** systemd drops the stored descriptors when the unit stops, and the syncs of running services would then fail. */
const NEVER_STOPPED = ['DefaultDependencies=no', 'IgnoreOnIsolate=yes', 'RefuseManualStop=yes'];
const PROPERTIES = [
  ...NEVER_STOPPED,
  'Type=notify',
  'FileDescriptorStoreMax=4096',
  'LimitNOFILE=16384',
  'Restart=always',
  'RestartSec=50ms',
  'StartLimitIntervalSec=0',
  `RestartPreventExitStatus=${EXIT_UNUSED}`,
  `SuccessExitStatus=${EXIT_UNUSED}`,
  'WatchdogSec=10s',
  'WatchdogSignal=SIGKILL',
  'OOMScoreAdjust=-1000',
  'Slice=-.slice',
  'MemoryMin=8M',
  'MemorySwapMax=0',
  'CPUWeight=10000',
  'UMask=0077',
  'CapabilityBoundingSet=CAP_SYS_PTRACE CAP_DAC_READ_SEARCH CAP_SYS_NICE',
  'RestrictAddressFamilies=AF_UNIX',
];

/** What a unit needs for the gate: properties, and words to put before its command. */
export interface GatedCommand {
  readonly properties: readonly string[];
  readonly prefix: readonly string[];
}

/** The file in a service's folder that ends its attachment. */
export const EXEMPT = 'exempt';

export const hasPerl = (): boolean => existsSync(PERL);

export class GateSetup {
  /** shell/sync-gate/listener.pl describes its files. */
  readonly folder: string;
  readonly startScript: string;

  constructor(runDirectory: string) {
    this.folder = join(runDirectory, 'sync-gate');
    this.startScript = join(this.folder, 'start.pl');
  }

  /** Whether the service's writers start under the filter. */
  isAttached(service: string): boolean {
    return hasPerl() && existsSync(join(this.folder, service)) && !existsSync(join(this.folder, service, EXEMPT));
  }

  /** Writes the scripts, and starts the listener unless it runs. Returns whether it does. */
  async startListener(): Promise<boolean> {
    if (!hasPerl()) return false;
    const script = join(this.folder, 'listener.pl');
    mkdirSync(this.folder, { recursive: true, mode: 0o700 });
    replaceIfChanged(this.startScript, GATE_START);
    replaceIfChanged(script, GATE_LISTENER);
    const isListening = (): boolean => invocationOf(UNIT) !== '' && existsSync(join(this.folder, 'filters.sock'));
    if (isListening()) return true;
    const command = [PERL, script, process.arch, this.folder];
    const unit = { name: UNIT, description: 'roboNet sync gate', properties: PROPERTIES, command };
    const { code } = await outputOf(systemdRun({ ...unit, mode: 'supervised' }));
    // Another call may be starting the unit.
    if (code !== 0) await outputOf(['systemctl', 'start', UNIT]);
    return isListening();
  }

  /** Returns the OCI hook that gates a container if it mounts a path with one of these beginnings. */
  hookOf(service: string, container: string, sources: readonly string[]): string {
    const args = [...this.#startCommand(service), 'container', container, ...sources];
    const hook = { path: PERL, args, env: [`PATH=${PATH}`] };
    return JSON.stringify({ version: '1.0.0', hook, when: { always: true }, stages: ['precreate'] });
  }

  /** Only a sandbox can install a filter without privileges, because its programs can gain none. */
  async gateCommand(service: string, isSandboxed: boolean): Promise<GatedCommand> {
    if (!this.isAttached(service)) return { properties: [], prefix: [] };
    const hasListener = await this.startListener();
    // The service's own variables must not reach a Perl that runs as root.
    const before = `ExecStartPre=+/usr/bin/env -i ${this.#startCommand(service).join(' ')} command`;
    if (!isSandboxed) return { properties: [`${before} no-container`], prefix: [] };
    if (!hasListener) return { properties: [`${before} started-ungated`], prefix: [] };
    // systemd connects to the socket, which the sandbox cannot reach.
    const connection = [`StandardOutput=file:${join(this.folder, 'filters.sock')}`, 'StandardError=journal'];
    return {
      properties: [before, ...connection, 'SystemCallFilter=seccomp'],
      prefix: ['/usr/bin/env', 'PERL_BADLANG=0', PERL, '-e', GATE_ENTER, '--', process.arch, service],
    };
  }

  #startCommand(service: string): readonly string[] {
    return [PERL, this.startScript, process.arch, this.folder, service];
  }
}

function replaceIfChanged(path: string, text: string): void {
  if (readProc(path) === text) return;
  writeFileSync(`${path}.new`, text);
  renameSync(`${path}.new`, path);
}
