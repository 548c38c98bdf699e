/** Derives a node's capabilities from hardware facts. Pure. Unknown values stay null, and a skill is claimed only if its hardware was detected. */
import type { Capabilities } from '#mesh/node/state/views.ts';
import type { HardwareRecord } from '#agent/lib/facts/facts.ts';
import type { Allowance } from '#agent/lib/facts/allowance.ts';
import type { Space } from '#agent/lib/facts/facts-root.ts';

/** Memory and cores from which a node counts as fit to process data for others. */
const DATA_PROCESSING = { cores: 2, memoryBytes: 900 * 1024 * 1024 };
/** The makers whose GPUs run inference with the usual software. */
const COMPUTE_GPUS = new Set(['NVIDIA', 'AMD']);

/** Inputs besides the hardware record. */
export interface CapabilityInputs {
  readonly profile: string;
  readonly agentVersion: string;
  /** The size and free space of the file system that holds the agent's state, or null if unknown. */
  readonly space: Space | null;
  /** The cgroup limits. */
  readonly allowance: Allowance;
}

/** The capabilities that a node announces, capped by its cgroup limits. */
export function judgeCapabilities(machine: HardwareRecord, facts: CapabilityInputs): Capabilities {
  const record = within(machine, facts.allowance);
  const disk = record.disks.find((candidate) => candidate.root) ?? record.disks[0];
  return {
    agentVersion: facts.agentVersion,
    arch: record.arch,
    os: record.os,
    kernel: record.kernel,
    profile: facts.profile,
    model: record.model,
    cpu: record.cpu,
    memoryBytes: record.memoryBytes,
    gpu: record.npu ?? record.gpu,
    storage: {
      kind: disk?.kind ?? 'unknown',
      bytes: facts.space?.bytes ?? disk?.bytes ?? 0,
      freeBytes: facts.space?.freeBytes ?? 0,
    },
    skills: judgeSkills(record),
    macs: record.interfaces.map((networkInterface) => networkInterface.mac).sort(),
  };
}

/** The hardware record, capped by the cgroup limits. */
function within(record: HardwareRecord, { memoryBytes, cores }: Allowance): HardwareRecord {
  return {
    ...record,
    cpu: { ...record.cpu, cores: Math.min(record.cpu.cores, cores ?? record.cpu.cores) },
    memoryBytes: Math.min(record.memoryBytes, memoryBytes ?? record.memoryBytes),
  };
}

/**
 * Returns the skills that the hardware supports, sorted. docs/reference/hardware.md lists each skill with its
 * condition.
 */
export function judgeSkills(record: HardwareRecord): readonly string[] {
  const skills = new Set<string>(['code-execution']);
  if (record.cpu.cores >= DATA_PROCESSING.cores && record.memoryBytes >= DATA_PROCESSING.memoryBytes)
    skills.add('data-processing');
  if (record.interfaces.length > 0) skills.add('network-io');
  if (record.npu !== null || (record.gpu !== null && COMPUTE_GPUS.has(record.gpu))) skills.add('ai-inference');
  for (const device of record.devices) skills.add(device);
  return [...skills].sort();
}
