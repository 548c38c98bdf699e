/**
 * Whether the words of an order stand in a way that says which nodes: a list of names, or one kind of node with what is true of it. Known words in any other way ("the devices on attic", "all nodes with")
 * would still give a plan, for other nodes than were meant. Pure.
 */
import type { Phrase } from './phrases.ts';

/** What can be true of a node, in the words of `shapeOf`. */
const PROPERTY = new RegExp(
  [
    'compare number (cores |gigabytes (of )?question (free )?)',
    '((free )?question (free )?(is |of )?)?compare number (percent |unit )?(of )?(free )?(question |adjective )?(free )?',
    '(most|least) (free )?(question|adjective) (free )?',
    '(adjective|need|extreme) ',
  ].join('|'),
  'g',
);
const NAMES = /^(one |nodes )?name ((and )?(one )?name )*(one )?$/;
/** One word for nodes, what stands before it, and what follows. */
const KIND = /^(?:all (?:of )?)?(?:(?:number )?extreme |(?:most|least) adjective )?(?:adjective |need )*(?:nodes|one|all) (?<behind>.*)$/;
const PROPERTIES = /^(((and|with|that|which|is|are|has|have|having|a|an) )*property )*$/;

/** The question to ask back, if any. `hasObject`: it is done to something on the nodes, not to the nodes themselves. */
export function shapeDoubt(main: readonly Phrase[], hasObject: boolean): string | undefined {
  const said = main.filter(({ text }) => !/^(the|please|now)$/.test(text));
  const whole = shapeOf(said);
  if (hasObject && !/^(on|of|at|everywhere)$/.test(said[0]?.text ?? ''))
    return 'what, and on which nodes? Say "restart nginx on attic", "update the packages on attic", or "reboot attic" for the whole machine.';
  const shape = hasObject ? whole.replace(/^(on|of|at) /, '').replaceAll('and on name', 'and name') : whole;
  if (NAMES.test(shape) || (/^(number )?extreme $/.test(shape) && said.every(({ text }) => !text.includes(' ')))) return undefined;
  if (/(?<!compare )number (cores|gigabytes)/.test(shape)) return 'exactly so much, or at least? Say "at least", or name the nodes.';
  const labels = said.flatMap(({ meaning }) => (meaning?.kind === 'need' ? (/^(?!skill=)[^=]+=/.exec(meaning.term) ?? []) : []));
  if (new Set(labels).size < labels.length) return 'which of the two? No node is both: say one sentence for each.';
  const behind = KIND.exec(shape)?.groups?.['behind'];
  if (behind === undefined || !PROPERTIES.test(behind.replaceAll(PROPERTY, 'property ')) || isPart(said))
    return 'which nodes? Name them, or say one kind: "all hot nodes in the attic", "nodes that are hot and busy".';
  return isCounted(shape, said) ? undefined : 'how many of them? Say "all hot nodes", "the hottest node", "the 2 hottest nodes".';
}

/** Small words as they are, all others by their kind; a blank behind each. */
export function shapeOf(said: readonly Phrase[]): string {
  return said.map(({ text, meaning }) => `${meaning === undefined || meaning.kind === 'filler' ? text : meaning.kind} `).join('');
}

/** "Every camera device", "all nodes' camera": that may be the camera. A label ("in the attic") is no part. */
function isPart(said: readonly Phrase[]): boolean {
  return said.some(
    ({ meaning }, at) =>
      meaning?.kind === 'need' &&
      !meaning.term.includes('=') &&
      (/^devices?$/.test(said[at + 1]?.text ?? '') || /^(nodes|one)$/.test(said[at - 1]?.meaning?.kind ?? '') || /\ball need $/.test(shapeOf(said))),
  );
}

/** "The hot node" may be ten, and "the nodes with the most load" would be one. */
function isCounted(shape: string, said: readonly Phrase[]): boolean {
  const isOne = /\bone /.test(shape) && !shape.startsWith('all ');
  if (!/extreme|most|least/.test(shape)) return !isOne;
  const count = said.find((_, at) => said[at + 1]?.meaning?.kind === 'extreme')?.meaning;
  return count?.kind === 'number' ? Number.isInteger(count.value) && count.value > 0 : isOne;
}
