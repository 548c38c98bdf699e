/** Words a request for people, in the same way for the terminal and the page. Pure. */
import { requesterText } from '#mesh/approvals/requester.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';

/** Returns what the request asks for, as a phrase that completes "wants to". An older agent sends no summary. */
export const purposeOf = ({ summary, what }: CommandView): string => summary ?? what;

/** Says who wants what. */
export const requestSentence = (view: CommandView): string => `${requesterText(view)} wants to ${purposeOf(view)}.`;

/** Returns what an approval covers besides the request's sentence, most dangerous first. */
export function grantsOf(view: CommandView): readonly string[] {
  const effects = view.effects?.filter(({ isDetail }) => isDetail !== true).map(({ text }) => text);
  return (effects ?? view.grants ?? []).filter((text) => text !== purposeOf(view));
}

/** Returns the single settings that a request changes, and the requester's reason unless that repeats the request. */
export function detailsOf({ effects = [], what, summary = '', reason }: CommandView): readonly string[] {
  const isRepeated = [what, summary, ...effects.flatMap(({ publicText }) => publicText ?? [])].some((text) =>
    text.includes(reason),
  );
  return [
    ...effects.filter(({ isDetail }) => isDetail).map(({ text }) => text),
    ...(isRepeated ? [] : [`requester's reason: ${JSON.stringify(reason)}`]),
  ];
}

/** Tells the requester who denied a request and why, without a full stop. */
export function denialText(view: CommandView): string {
  const { by = 'someone', reason = '' } = view.denial ?? {};
  return `your request to ${purposeOf(view)} was denied by ${by}${reason === '' ? '' : `: ${JSON.stringify(reason)}`}`;
}
