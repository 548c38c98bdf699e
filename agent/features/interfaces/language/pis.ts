/** "The pis" as a word for the nodes. Pure. */
import type { Lexicon } from './lexicon.ts';

export const PIS = /^(r?pis?|raspis?|raspberry|raspberries)$/;
const PI =
  /(?<![\w/.-])(?:(\S+) )??(?:raspberry pi|raspi|r?pi)(s|'s(?=\W*$))?(?![\w/-]| \d| hole| in (?:the|my) (?!mesh|cluster|house)| os\b| zero)/gi;

/**
 * Replaces "pi" and "pis" with "node" and "nodes". Returns the sentence unchanged if only some nodes are Raspberry Pis,
 * because the word then selects those nodes.
 */
export function withNodesForPis(sentence: string, lexicon: Lexicon): string {
  const pis = lexicon.get('pis');
  if (pis?.kind === 'name' && pis.names.length < lexicon.names.length) return sentence;
  return sentence.replaceAll(PI, (whole, before: string | undefined, plural: string | undefined) => {
    if (lexicon.names.includes(whole.split(' ').at(-1) ?? '')) return whole;
    if (before !== undefined && lexicon.isName(before.toLowerCase()) && plural === undefined) return before;
    return `${before === undefined ? '' : `${before} `}${plural === undefined ? 'node' : 'nodes'}`;
  });
}
