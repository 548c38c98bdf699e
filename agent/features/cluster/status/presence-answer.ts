/** Whether nodes are online, and since when they are not. Pure. */
import { counted, listOf, momentWords } from '#agent/platform/contract/answers.ts';
import type { Answer } from '#agent/platform/contract/vocabulary.ts';
import type { StatusAnswer } from './public/status-answer.ts';

type Node = StatusAnswer['nodes'][number];

const isOnline = ({ self, liveness }: Node): boolean => self || liveness === 'up';

function absenceOf({ name, liveness, lastSeen }: Node): string {
  const state =
    liveness === 'suspect' ? 'is not answering' : liveness === 'stopped' ? 'was stopped and is offline' : 'is offline';
  return `${name} ${state}; ${lastSeen === null ? 'since when is unknown' : `it was last seen on ${momentWords(lastSeen)}`}.`;
}

export function presenceAnswer(
  status: StatusAnswer,
  { nodes: names }: { readonly nodes: readonly string[] | undefined },
): Answer {
  const nodes = status.nodes.filter(({ name, liveness }) => liveness !== 'left' && (names?.includes(name) ?? true));
  const online = nodes.filter(isOnline).map(({ name }) => name);
  const sentences = nodes.filter((node) => !isOnline(node)).map(absenceOf);
  if (online.length > 0) sentences.push(`${listOf(online)} ${online.length === 1 ? 'is' : 'are'} online now.`);
  if (nodes.length > 1) sentences.push(`That is ${String(online.length)} of ${counted(nodes.length, 'node')} online.`);
  return { text: sentences.join(' ') };
}
