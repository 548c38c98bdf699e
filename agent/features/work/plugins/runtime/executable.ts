/** A plugin that is an executable: each call starts `MAIN skill NAME ARGS…` or `MAIN query NAME` in a new sandbox. */
import { Readable } from 'node:stream';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';
import type { Activity } from './activity.ts';
import type { Prepared } from './launcher.ts';
import { attach, describeExit, KILLED, outputLimit, type Runtime, type SkillCall } from './runtime.ts';

export function executableRuntime(
  prepared: Prepared,
  main: string,
  activity: Activity,
  onCrash: (reason: string) => void,
): Runtime {
  const stopping = new AbortController();
  const running = new Set<Promise<number>>();
  const run = async (words: readonly string[], call: Omit<SkillCall, 'args'>): Promise<number> => {
    const signal = AbortSignal.any([call.signal, stopping.signal]);
    const exited = attach(prepared.execute(main, words), { ...call, signal });
    running.add(exited);
    const code = await exited.finally(() => running.delete(exited));
    if (code !== KILLED || signal.aborted) return code;
    const reason = describeExit(code, prepared.tier);
    onCrash(reason);
    throw new Error(reason);
  };
  return {
    runSkill: (name, call) => run(['skill', name, ...call.args], call),
    query: async (name, signal) => {
      const chunks: Buffer[] = [];
      const tooLong = new AbortController();
      const limited = outputLimit(LIMITS.payloadBytesMax, () => tooLong.abort());
      const stdout = limited((chunk) => chunks.push(chunk));
      const stderr = limited((chunk) => activity.log(chunk.toString()));
      const code = await run(['query', name], {
        stdin: Readable.from([]),
        stdout,
        stderr,
        signal: AbortSignal.any([signal, tooLong.signal]),
      });
      signal.throwIfAborted();
      if (tooLong.signal.aborted) throw new Error('its output is too long');
      if (code !== 0) throw new Error(describeExit(code, prepared.tier));
      return JSON.parse(Buffer.concat(chunks).toString()) as unknown;
    },
    stop: async () => {
      stopping.abort();
      await Promise.allSettled(running);
      prepared.dispose();
    },
  };
}
