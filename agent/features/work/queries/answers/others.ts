/** Answers about a machine's processes and its links to other nodes. */
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import { readPageBytes, USUAL_PAGE_BYTES } from '#agent/lib/facts/machine.ts';
import { isFault } from '#core/errors/fault.ts';
import { QUESTION_LIMITS as LIMITS } from '#agent/features/work/queries/public/limits.ts';
import type { Answerer } from './answer.ts';

export const processes: Answerer = ({ facts }) => {
  const pageBytes = readPageBytes(facts) ?? USUAL_PAGE_BYTES;
  const programs = new Map<string, { count: number; memory: number }>();
  for (const pid of facts.list('/proc').filter((name) => /^\d+$/.test(name))) {
    // Resident memory, without shared pages.
    const [, resident = 0, shared = 0] = (facts.text(`/proc/${pid}/statm`) ?? '').split(' ').map(Number);
    const program = programOf(facts, pid);
    if (program === null || resident === 0) continue;
    const known = programs.get(program) ?? { count: 0, memory: 0 };
    programs.set(program, {
      count: known.count + 1,
      memory: known.memory + Math.max(0, resident - shared) * pageBytes,
    });
  }
  return [...programs]
    .map(([program, held]) => ({ program, ...held }))
    .sort((a, b) => b.memory - a.memory || (a.program < b.program ? -1 : 1))
    .slice(0, LIMITS.processesMax);
};

/**
 * Returns a process's program name. Node.js names the main thread of every program "node-MainThread" or, in older versions,
 * "MainThread", so then the name is taken from the command line.
 */
function programOf(facts: FactsRoot, pid: string): string | null {
  const name = facts.text(`/proc/${pid}/comm`);
  return name === 'node-MainThread' || name === 'MainThread'
    ? (/^[^\0]*?([^/\0]+)(?:\0|$)/.exec(facts.text(`/proc/${pid}/cmdline`) ?? '')?.[1] ?? name)
    : name;
}

export const ping: Answerer = ({ mesh }) =>
  Promise.all(
    mesh
      .status()
      .nodes.filter(({ self }) => !self)
      .map(async ({ aid, name }) => {
        try {
          return { to: name, time: Math.round((await mesh.ping(aid)).rttMs * 100) / 100 };
        } catch (error) {
          if (isFault(error)) return { to: name, time: null };
          throw error;
        }
      }),
  );
