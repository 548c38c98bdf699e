/**
 * Fills gaps in the kernel's files with the systeminformation library. The library runs shell commands, so only two of its functions are called, without
 * arguments. It is loaded on demand to keep startup fast, and never for a staged machine.
 */
import { systemClock } from '#agent/platform/time/clock.ts';
import type { FactsRoot } from './facts-root.ts';
import type { HardwareRecord } from './facts.ts';
import { limits } from './limits.ts';
import { cleanName, isPlaceholder } from './names.ts';

/** The record with processor and model name filled in where the files had none. */
export async function describeMachine(root: FactsRoot, record: HardwareRecord): Promise<HardwareRecord> {
  const model = record.model === null && record.virtualisation === 'none';
  const cpu = record.cpu.model === null;
  if (root.staged || (!model && !cpu)) return record;
  const answer = await Promise.race([ask(), late()]);
  if (answer === null) return record;
  return {
    ...record,
    model: record.model ?? (model ? usable(answer.model) : null),
    cpu: { ...record.cpu, model: record.cpu.model ?? usable(answer.cpu) },
  };
}

async function ask(): Promise<{ model: string; cpu: string } | null> {
  const { cpu } = await import('systeminformation/cpu');
  const { system } = await import('systeminformation/system');
  const [processor, machine] = await Promise.all([cpu(), system()]);
  return { model: `${machine.manufacturer} ${machine.model}`.trim(), cpu: processor.brand };
}

function late(): Promise<null> {
  return new Promise((resolve) => systemClock.after(limits.reportTimeoutMs, () => resolve(null)).unref());
}

function usable(text: string): string | null {
  return isPlaceholder(text) ? null : cleanName(text);
}
