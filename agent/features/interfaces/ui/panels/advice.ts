/**
 * Presents a next step on the page. Its buttons and links, and what needs a terminal, come only from its data, never from
 * its words. A sentence is shown whole or not at all.
 */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { LabelledLink, Notice } from '#agent/platform/contract/panel.ts';
import { mentionOf, type Remedy } from '#core/errors/remedy.ts';
import { actionsFor } from './problem-actions.ts';
import { pageOf } from './remedy-pages.ts';

/** Whether the session's role may call an API method. */
export type MayCall = (method: string) => boolean;

/** How the page offers a remedy. */
interface Offer {
  /** The text that stands for the remedy in the terminal. */
  readonly mention: string;
  /** The label of its button or the title of its page, in quotes. */
  readonly name: string;
  readonly verb: 'choose' | 'open';
  readonly isPermitted: boolean;
  readonly effect: Remedy['effect'];
}

const NOT_PERMITTED = 'Your role may not do that. Ask an admin.';

/** Returns the buttons of the remedies, and a link to the page of the first remedy that has a page instead. */
export function controlsFor(api: ApiCaller, remedies: readonly Remedy[] = []): Pick<Notice, 'actions' | 'link'> {
  const [link] = remedies.flatMap((remedy): LabelledLink[] => {
    const page = actionsFor(api, remedy).length === 0 ? pageOf(remedy) : undefined;
    return page === undefined
      ? []
      : [{ panel: page.panel, item: page.item, section: page.section, label: `Open ${page.title}` }];
  });
  return { actions: remedies.flatMap((remedy) => actionsFor(api, remedy)), link };
}

/**
 * Returns a notice as a role reads it on the page. A sentence about a button that the role lacks is left out, and one
 * with a passage of `inTerminal`, or with a remedy that has neither button nor page, moves to `inTerminal`.
 */
export function withPageAdvice(api: ApiCaller, { remedies = [], ...notice }: Notice, mayCall: MayCall): Notice {
  const offers = remedies.flatMap((remedy) => offerOf(api, remedy, mayCall) ?? []);
  const unoffered = remedies.map(mentionOf).filter((mention) => !offers.some((offer) => offer.mention === mention));
  const passages = [...(notice.inTerminal ?? []).flatMap(sentencesOf), ...unoffered];
  const { next, inTerminal } = split(notice.next, offers, passages);
  return {
    ...notice,
    next: [next, refusalOf(offers)].filter((text) => text !== '').join(' '),
    inTerminal: inTerminal.length === 0 ? undefined : inTerminal,
    ...(notice.consequences && {
      consequences: notice.consequences.map((line) => ({ ...line, next: split(line.next, offers, passages).next })),
    }),
  };
}

/** Returns the sentences for a role that has no button, or can only dismiss what an admin could repair. */
function refusalOf(offers: readonly Offer[]): string {
  const withheld = offers.filter(({ isPermitted }) => !isPermitted);
  const buttons = offers.filter(({ verb, isPermitted }) => verb === 'choose' && isPermitted);
  if (buttons.length === 0) return withheld.length === 0 ? '' : NOT_PERMITTED;
  const repair = withheld.find(({ effect }) => effect !== 'dismisses');
  const canOnlyDismiss = buttons.every(({ effect }) => effect === 'dismisses');
  return repair !== undefined && canOnlyDismiss ? `Your role may not choose ${repair.name}. Ask an admin.` : '';
}

function offerOf(api: ApiCaller, remedy: Remedy, mayCall: MayCall): Offer | undefined {
  const mention = mentionOf(remedy);
  const { effect } = remedy;
  const [action] = actionsFor(api, remedy);
  if (action !== undefined)
    return { mention, effect, name: `“${action.label}”`, verb: 'choose', isPermitted: mayCall(action.method) };
  const page = pageOf(remedy);
  return page && { mention, effect, name: `“${page.title}”`, verb: 'open', isPermitted: true };
}

function split(
  text: string,
  offers: readonly Offer[],
  passages: readonly string[],
): { next: string; inTerminal: readonly string[] } {
  const onPage: string[] = [];
  const inTerminal: string[] = [];
  for (const sentence of sentencesOf(text)) {
    const mentioned = offers.filter(({ mention }) => sentence.includes(mention));
    if (mentioned.some(({ isPermitted }) => !isPermitted)) continue;
    if (passages.some((passage) => sentence.includes(passage))) inTerminal.push(sentence);
    else onPage.push(mentioned.reduce(withName, sentence));
  }
  return { next: onPage.join(' '), inTerminal };
}

/** Calls a remedy by its name on the page. A command is run, but a button is chosen and a page is opened. */
function withName(sentence: string, { mention, name, verb }: Offer): string {
  const capitalised = verb.charAt(0).toUpperCase() + verb.slice(1);
  return sentence
    .split(`Run ${mention}`)
    .join(`${capitalised} ${name}`)
    .split(`run ${mention}`)
    .join(`${verb} ${name}`)
    .split(mention)
    .join(name);
}

/** Splits a text after each full stop that is followed by a space, except inside backticks. */
function sentencesOf(text: string): readonly string[] {
  const sentences: string[] = [];
  let start = 0;
  let isInCode = false;
  for (let index = 0; index < text.length; index += 1) {
    if (text[index] === '`') isInCode = !isInCode;
    if (isInCode || !text.startsWith('. ', index)) continue;
    sentences.push(text.slice(start, index + 1));
    start = index + 2;
  }
  return [...sentences, text.slice(start)].filter((sentence) => sentence !== '');
}
