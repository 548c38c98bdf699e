/** What `doctor` says about sensors, memory and the seed. A sensor that cannot be read raises no condition, which must not pass for health. */
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import { kibibytes } from '#agent/lib/facts/machine.ts';
import { Sensors } from '#agent/lib/facts/sensors.ts';
import type { SeedReport } from '#agent/platform/host/seed-report.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { Finding } from './report.ts';

export function sensorFindings(facts: FactsRoot): readonly Finding[] {
  const { temperatureCelsius, underVoltage, throttled } = new Sensors(facts).read();
  const isPi = facts.text('/proc/device-tree/model')?.startsWith('Raspberry Pi') === true;
  const next = isPi
    ? 'Use Raspberry Pi OS, whose kernel has the driver.'
    : 'No action is needed in a virtual machine. On a PC, load the coretemp or k10temp module.';
  const readings = {
    temperature: temperatureCelsius,
    ...(isPi ? { 'under-voltage': underVoltage, throttling: throttled } : {}),
  };
  return Object.entries(readings).map(([subject, reading]) =>
    reading === null
      ? {
          check: 'sensor',
          subject,
          level: 'notice',
          text: `the ${subject} sensor is unavailable, so it raises no alerts`,
          next,
        }
      : { check: 'sensor', subject, level: 'ok', text: `the ${subject} sensor is available`, next: null },
  );
}

/**
 * The memory below which a machine counts as small. A board that is sold with 512 MB, such as a Pi Zero 2 W, has less.
 */
const SMALL_MEMORY_BYTES = 600_000 * 1_024;

export function memoryFindings(facts: FactsRoot): readonly Finding[] {
  const bytes = kibibytes(facts.text('/proc/meminfo') ?? '', 'MemTotal');
  if (bytes === null || bytes >= SMALL_MEMORY_BYTES) return [];
  return [
    {
      check: 'memory',
      subject: 'memory',
      level: 'notice',
      text: `this machine has ${formatBytes(bytes)} of memory, which leaves room only for small apps`,
      next: 'Run databases, builds and backups on a node with 1 GB or more.',
    },
  ];
}

export function seedFindings(report: SeedReport | null): readonly Finding[] {
  if (report === null || report.state === 'missing') return [];
  const texts = report.state === 'followed' ? (report.warnings ?? []) : [report.reason];
  return texts.map((text) => ({
    check: 'seed',
    subject: 'robonet.yaml',
    level: 'warning',
    text,
    next: 'Correct the cause and reboot; the seed is applied again.',
  }));
}
