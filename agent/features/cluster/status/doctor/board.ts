/** What `doctor` says about sensors and the seed. A sensor that cannot be read raises no condition, which must not pass for health. */
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import { Sensors } from '#agent/lib/facts/sensors.ts';
import type { SeedReport } from '#agent/platform/host/seed-report.ts';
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
