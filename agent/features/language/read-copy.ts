/**
 * `copy the shed camera clips to the attic`: a folder that nodes have named, from one of them to another. What stands for no such folder is not looked for anywhere: the question back says how to name
 * one. Pure.
 */
import type { Lexicon } from './lexicon.ts';
import { type Phrase, phrasesOf } from './phrases.ts';
import { POLITE } from './read-order.ts';
import { type Reading, unclear } from './reading.ts';
import { wordFault } from './word-fault.ts';

/** Words that say nothing about what is copied. */
const SMALL = new Set('a an the of from on in at all any every new everything files file folder to them it please'.split(' '));

/** `undefined` where the sentence orders no copy. */
export function readCopy(all: readonly string[], lexicon: Lexicon): Reading | undefined {
  const words = all.slice(all.findIndex((word) => !POLITE.has(word.toLowerCase()))).map((word) => word.replace(/'s$/i, ''));
  if (words[0]?.toLowerCase() !== 'copy') return undefined;
  const to = words.findLastIndex((word) => word.toLowerCase() === 'to');
  const [what, where] = [words.slice(1, to < 0 ? undefined : to), to < 0 ? [] : words.slice(to + 1)].map((part) => phrasesOf(part, lexicon));
  if (what === undefined || where === undefined) return undefined;
  const folders = what.flatMap(({ meaning }) => (meaning?.kind === 'folder' ? [meaning.folder] : []));
  // "Copy the files of attic": a word of change like others.
  if (to < 0 && folders.length === 0) return undefined;
  const change = wordFault([...what, ...where], lexicon);
  if (change?.kind === 'refused') return change;
  const [folder, another] = folders;
  if (folder === undefined || another !== undefined) return unclear(whichFolder(what));
  const fault =
    wordFault(
      [...what, ...where].filter(({ text }) => !SMALL.has(text)),
      lexicon,
    ) ?? oddWord([...what, ...where]);
  if (fault !== undefined) return fault;
  const [[from, ...others], [target, ...more]] = [namesIn(what), namesIn(where)];
  if (from === undefined || others.length > 0) return unclear('from which node? Name one before "to".');
  if (target === undefined || more.length > 0) return unclear('to which node? Name one behind "to".');
  if (from === target) return unclear(`from ${from} to ${target} there is nothing to copy: which other node is meant?`);
  return {
    kind: 'graph',
    graph: [
      { kind: 'query', needs: [`folder=${folder}`], on: [target] },
      { kind: 'act', action: 'copy-folder', words: [folder, from] },
    ],
  };
}

function namesIn(phrases: readonly Phrase[]): readonly string[] {
  return phrases.flatMap(({ meaning }) => (meaning?.kind === 'name' ? [meaning.name] : []));
}

function oddWord(phrases: readonly Phrase[]): Reading | undefined {
  const odd = phrases.find(({ text, meaning }) => meaning !== undefined && !['name', 'folder'].includes(meaning.kind) && !SMALL.has(text));
  return odd === undefined ? undefined : unclear(`what does "${odd.text}" say about what is to be copied?`);
}

/** How a node says where it has what was spoken of. */
function whichFolder(what: readonly Phrase[]): string {
  const spoken = what.filter(({ text, meaning }) => meaning?.kind !== 'name' && meaning?.kind !== 'folder' && !SMALL.has(text)).map(({ text }) => text);
  if (spoken.length === 0) return 'copy which folder? Say for example "copy the camera clips from shed to attic".';
  const name = spoken.join('-').replaceAll(/[^a-z0-9-]+/g, '-');
  return `no node has named a folder "${spoken.join(' ')}". On both nodes, write where it is into /etc/robonet/config.yaml, for example "folders: { ${name}: /srv/${name} }", and restart the agent.`;
}
