/** Marks the steps of the set-up checklist, and counts them. Pure. */
import type { Blocks } from './panels/shared.ts';

const STATES = {
  done: { text: 'done', tone: 'good' },
  open: { text: 'to do', tone: 'warning' },
  optional: { text: 'optional', tone: 'muted' },
} as const;

/** Returns the state of a checklist step, or undefined if the block is not a step. */
function stateOf(block: Blocks[number]): keyof typeof STATES | undefined {
  // A step that could not be read.
  if (block.kind === 'notices' && block.notices.length > 0) return 'open';
  if (block.kind !== 'details') return undefined;
  const tones = block.entries.flatMap(([, cell]) =>
    typeof cell === 'object' && cell !== null && 'text' in cell ? (cell.tone ?? []) : [],
  );
  if (tones.length === 0) return undefined;
  const hasButton = (block.actions ?? []).length > 0;
  if (tones.some((tone) => (tone === 'muted' ? hasButton : tone !== 'good'))) return 'open';
  return tones.includes('good') ? 'done' : 'optional';
}

export function withProgress(blocks: Blocks): Blocks {
  const states = blocks.map(stateOf);
  const done = states.filter((state) => state === 'done').length;
  const total = done + states.filter((state) => state === 'open').length;
  const marked = blocks.map((block, index) => {
    const state = states[index];
    return block.kind === 'details' && state !== undefined ? { ...block, state: STATES[state] } : block;
  });
  return [{ kind: 'checklist', done, total }, ...marked];
}
