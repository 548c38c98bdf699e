/** Decides from its facts whether a host can be provisioned. A refusal states what was found, with values; the fault catalogue gives the next step. */
import { isSmallMachine } from '#core/node/memory-budget.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { FaultCode } from '#core/errors/fault.ts';
import { executablePath, stateDir, unitPath } from '#provisioner/target/paths.ts';
import type { Facts } from './facts.ts';

export type AgentArch = 'x64' | 'arm64';

export interface Requirements {
  /** The ID of the mesh that the host should join; null if the host will create a mesh. */
  readonly meshId: string | null;
  /** Size of the executable on disk; null while it is not known. */
  readonly agentBytes: number | null;
}

export type Verdict =
  | { readonly kind: 'fit'; readonly arch: AgentArch; readonly warnings: readonly string[] }
  /** The host is already a member of the wanted mesh, so there is nothing to install. */
  | { readonly kind: 'member'; readonly fingerprint: string | null; readonly meshName: string | null }
  | { readonly kind: 'refused'; readonly code: FaultCode; readonly message: string };

/** The free disk space that a host needs besides the executable, for the agent's first days of state. */
export const stateBytesFree = 16 * 1024 * 1024;
/**
 * The clock difference above which a warning is shown, because a person reading logs may misjudge the invitation's
 * expiry.
 */
export const clockSkewSecondsNotable = 120;
const glibcMinimum = [2, 28] as const;

/** Returns the agent architecture for the output of `uname -m`, or null if no agent fits. */
export function archOf(machine: string): AgentArch | null {
  if (machine === 'x86_64' || machine === 'amd64') return 'x64';
  if (machine === 'aarch64' || machine === 'arm64') return 'arm64';
  return null;
}

/** Returns the first reason to refuse, or how to proceed. */
export function judge(facts: Facts, wish: Requirements): Verdict {
  const refuse = (code: FaultCode, message: string): Verdict => ({ kind: 'refused', code, message });
  const arch = archOf(facts.machine);
  if (arch === null)
    return refuse(ERROR_CODE.processorUnsupported, `the processor is ${facts.machine}, and there is no agent for it`);
  if (facts.bits === 32)
    return refuse(ERROR_CODE.hostSystemIs32Bit, `the processor is ${facts.machine} but the system installed is 32-bit`);
  const agent = judgeAgent(facts, wish);
  if (agent !== null) return agent;
  if (facts.glibc === null)
    return refuse(
      ERROR_CODE.hostLibcTooOld,
      facts.musl ? 'the system uses the musl C library' : 'no GNU C library was found',
    );
  const [major, minor] = facts.glibc;
  if (major < glibcMinimum[0] || (major === glibcMinimum[0] && minor < glibcMinimum[1]))
    return refuse(
      ERROR_CODE.hostLibcTooOld,
      `the GNU C library is ${major}.${minor}, and ${glibcMinimum.join('.')} is needed`,
    );
  if (facts.missingLibraries.length > 0)
    return refuse(
      ERROR_CODE.hostLibcTooOld,
      `${facts.missingLibraries.join(' and ')} ${facts.missingLibraries.length === 1 ? 'is' : 'are'} missing`,
    );
  if (facts.missingTools.length > 0)
    return refuse(
      ERROR_CODE.hostLibcTooOld,
      `the program${facts.missingTools.length === 1 ? '' : 's'} ${facts.missingTools.join(', ')} needed for the transfer ${facts.missingTools.length === 1 ? 'is' : 'are'} missing`,
    );
  for (const [place, folder] of [
    ['programs', '/usr/local/bin'],
    ['state', '/var/lib'],
  ] as const)
    if (!facts.disks[place].writable)
      return refuse(ERROR_CODE.hostReadOnly, `${folder} cannot be written: its file system is read-only`);
  const needed = (wish.agentBytes ?? 0) + stateBytesFree;
  const free = facts.disks.programs.freeKib * 1024;
  if (free < needed)
    return refuse(
      ERROR_CODE.hostDiskTooSmall,
      `/usr/local/bin has ${mib(free)} free, and ${mib(needed)} are needed (${mib(needed - free)} short)`,
    );
  const stateFree = facts.disks.state.freeKib * 1024;
  if (stateFree < stateBytesFree)
    return refuse(
      ERROR_CODE.hostDiskTooSmall,
      `/var/lib has ${mib(stateFree)} free, and ${mib(stateBytesFree)} are needed`,
    );
  return { kind: 'fit', arch, warnings: warningsOf(facts) };
}

/** Whether nothing but the executable is left of an agent, as after `robonet agent uninstall --purge`. */
function hasOnlyExecutable({ existing }: Facts): boolean {
  return existing.includes(executablePath) && !existing.includes(stateDir) && !existing.includes(unitPath);
}

function judgeAgent(facts: Facts, wish: Requirements): Verdict | null {
  const { agent, manifest } = facts;
  if (agent === null) return null;
  if (!agent.running) {
    if (hasOnlyExecutable(facts)) return null;
    // An interrupted run may be resumed. Any other stopped agent was stopped on purpose.
    const ours = manifest?.state === 'begun' && !agent.ledger;
    return ours || (manifest === null && !agent.ledger && facts.leftovers.length > 0)
      ? null
      : { kind: 'refused', code: ERROR_CODE.hostAgentNotRunning, message: 'an agent is installed but does not answer' };
  }
  const name = agent.meshName ?? agent.meshId?.slice(0, 16) ?? 'unknown';
  if (agent.state === 'refused' && agent.meshId !== null && agent.meshId === wish.meshId)
    return { kind: 'refused', code: ERROR_CODE.hostRemoved, message: `the mesh "${name}" no longer accepts it` };
  switch (agent.state) {
    case 'unjoined':
      return null;
    case 'lobby':
    case 'joining':
      return agent.meshId !== null && agent.meshId !== wish.meshId
        ? {
            kind: 'refused',
            code: ERROR_CODE.hostInAnotherMesh,
            message: `its agent waits for admission to the mesh "${name}"`,
          }
        : {
            kind: 'refused',
            code: ERROR_CODE.hostAwaitsApproval,
            message: `its agent (${agent.fingerprint ?? 'unknown'}) is already waiting for approval`,
          };
    default:
      return agent.meshId !== null && agent.meshId === wish.meshId
        ? { kind: 'member', fingerprint: agent.fingerprint, meshName: agent.meshName }
        : {
            kind: 'refused',
            code: ERROR_CODE.hostInAnotherMesh,
            message: `its agent belongs to the mesh "${name}" (${agent.state ?? 'state unknown'})`,
          };
  }
}

function warningsOf(facts: Facts): readonly string[] {
  const warnings: string[] = [];
  const skew = Math.abs(facts.clockSkewSeconds);
  if (skew > clockSkewSecondsNotable)
    warnings.push(
      `its clock is ${skew} s ${facts.clockSkewSeconds > 0 ? 'ahead' : 'behind'}; set up time synchronisation`,
    );
  if (facts.init !== 'systemd')
    warnings.push(
      `its init is ${facts.init}: the agent runs as a supervised process and does not start by itself after a reboot`,
    );
  if (facts.memoryKib !== null && isSmallMachine(facts.memoryKib * 1024))
    warnings.push(`it has ${mib(facts.memoryKib * 1024)} of memory, which leaves room only for small apps`);
  return warnings;
}

function mib(bytes: number): string {
  return `${Math.ceil(bytes / 1_048_576)} MiB`;
}
