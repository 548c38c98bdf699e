/** Runs a speech program. */
import { runFilter } from '#agent/platform/workloads/filter.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { errors } from '../common/errors.ts';
import { VOICE_LIMITS } from '../common/limits.ts';

export async function runProgram(
  program: string,
  args: readonly string[],
  inputs: readonly (string | Uint8Array)[],
  signal: AbortSignal,
): Promise<Buffer> {
  try {
    return await runFilter({ command: [program, ...args], inputs, timeoutMs: VOICE_LIMITS.engineMsMax }, signal);
  } catch (error) {
    throw new Fault(errors.speechEngineFailed, messageOf(error));
  }
}
