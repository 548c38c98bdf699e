/** Reads the machine's counters from /proc and /sys. */
import { BackgroundReport } from '#agent/lib/facts/background-report.ts';
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import type { LiveFacts } from '#agent/lib/facts/facts.ts';
import type { Usage } from '#agent/lib/facts/filesystems.ts';
import { readInterfaces } from '#agent/lib/facts/network.ts';
import { Sensors } from '#agent/lib/facts/sensors.ts';
import { readDisks } from '#agent/lib/facts/storage.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { MINUTE } from '#core/time/time.ts';

const SECTOR_BYTES = 512;
/** The clock ticks per second in /proc/stat (USER_HZ), which is 100 on ARM64 and x86-64. */
const TICKS_PER_SECOND = 100;
const DISCOVERY_MS = 5 * MINUTE;
const LIST_FAILED_UNITS = [
  '/usr/bin/systemctl',
  'list-units',
  '--state=failed',
  '--type=service',
  '--plain',
  '--no-legend',
  '--full',
];

export interface Filesystem extends Usage {
  readonly mount: string;
}

/** The bytes that a disk has read and written, or a network interface has received and sent, since boot. */
export interface DeviceCounters {
  readonly device: string;
  readonly input: number;
  readonly output: number;
}

export interface MachineSnapshot {
  readonly sensors: LiveFacts;
  readonly cpuSeconds: { readonly busy: number; readonly idle: number } | null;
  readonly load: number | null;
  readonly filesystems: readonly Filesystem[];
  readonly disks: readonly DeviceCounters[];
  readonly interfaces: readonly DeviceCounters[];
  readonly watts: number | null;
  readonly failedUnits: readonly string[];
}

/**
 * The machine's sensors, disks and network interfaces. They change only when hardware is attached, so they are cached.
 */
interface Layout {
  readonly at: number;
  readonly sensors: Sensors;
  readonly disks: readonly string[];
  readonly interfaces: readonly string[];
  readonly powerMeter: string | undefined;
}

export class Machine {
  readonly #facts: FactsRoot;
  readonly #failedUnits: BackgroundReport;
  #layout: Layout | undefined;

  constructor(facts: FactsRoot) {
    this.#facts = facts;
    this.#failedUnits = new BackgroundReport(
      !facts.staged && facts.exists('/run/systemd/system') ? LIST_FAILED_UNITS : null,
      MINUTE,
    );
  }

  read(): MachineSnapshot {
    const facts = this.#facts;
    if (this.#layout === undefined || facts.staged || systemClock.mono() - this.#layout.at > DISCOVERY_MS)
      this.#layout = discover(facts);
    const { sensors, disks, interfaces, powerMeter } = this.#layout;
    const [microwatts] = powerMeter === undefined ? [] : numbersIn(facts.text(powerMeter));
    const traffic = (facts.text('/proc/net/dev') ?? '').split('\n').map((line) => line.trim().split(':'));
    return {
      sensors: sensors.read(),
      cpuSeconds: cpuSeconds(facts.text('/proc/stat')),
      load: numbersIn(facts.text('/proc/loadavg'))[0] ?? null,
      filesystems: facts
        .filesystems()
        .flatMap(({ mount, usage }) => (typeof usage === 'string' ? [] : [{ mount, ...usage }])),
      disks: disks.flatMap((device) =>
        counters(device, numbersIn(facts.text(`/sys/block/${device}/stat`)), 2, 6, SECTOR_BYTES),
      ),
      interfaces: traffic.flatMap(([device = '', text = '']) =>
        interfaces.includes(device) ? counters(device, numbersIn(text), 0, 8, 1) : [],
      ),
      watts: microwatts === undefined ? null : Math.abs(microwatts) / 1e6,
      failedUnits: this.#failedUnits.current()?.match(/^\S+\.service/gm) ?? [],
    };
  }
}

function discover(facts: FactsRoot): Layout {
  const meters = (folder: string, file: string): readonly string[] =>
    facts.list(folder).map((name) => `${folder}/${name}/${file}`);
  return {
    at: systemClock.mono(),
    sensors: new Sensors(facts),
    disks: readDisks(facts).map(({ name }) => name),
    interfaces: readInterfaces(facts).map(({ name }) => name),
    powerMeter: [...meters('/sys/class/power_supply', 'power_now'), ...meters('/sys/class/hwmon', 'power1_input')].find(
      (path) => facts.exists(path),
    ),
  };
}

function numbersIn(text: string | null): readonly number[] {
  return text?.match(/-?\d+(?:\.\d+)?/g)?.map(Number) ?? [];
}

function counters(
  device: string,
  fields: readonly number[],
  inputField: number,
  outputField: number,
  unit: number,
): readonly DeviceCounters[] {
  const input = fields[inputField];
  const output = fields[outputField];
  return input === undefined || output === undefined ? [] : [{ device, input: input * unit, output: output * unit }];
}

function cpuSeconds(stat: string | null): MachineSnapshot['cpuSeconds'] {
  if (stat === null) return null;
  const [user = 0, nice = 0, system = 0, idle = 0, iowait = 0, irq = 0, softirq = 0, steal = 0] = numbersIn(
    stat.split('\n', 1)[0] ?? '',
  );
  return {
    busy: (user + nice + system + irq + softirq + steal) / TICKS_PER_SECOND,
    idle: (idle + iowait) / TICKS_PER_SECOND,
  };
}
