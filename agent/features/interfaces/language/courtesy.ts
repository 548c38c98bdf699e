/** Removes greetings, thanks, hesitations and repeated words, and recognises polite requests. Pure. */
import { phrases } from '#agent/features/work/queries/public/question.ts';
import { findWords, replaceAll, type Word } from './tokenize.ts';

const ANYWHERE =
  phrases(`thanks a million, thanks a bunch, thanks very much, please and thank you, please, pls, plz, kindly, thank you very much, thank you so much, thank you, thanks a lot, thanks so much, thanks in advance, many thanks, thanks, thx,
  cheers, for me, for us, if you do not mind, if you would not mind, if you can, if you could, if you would, if possible, if that is ok, if that is okay, real quick, quickly,
  if it is not too much trouble, when you get a chance, when you have a moment, when you have a minute, when you get a minute, when you have time, when you have a chance, whenever you can, if you have a moment, if you have a minute, if you please, if you have time, when you get a moment, when you have a second, when you get a sec, when you can,
  much appreciated, that would be great, that would be lovely, if you would be so kind, no hurry, pretty please, just in case, just to be safe, do me a favor and, do me a favour and, go ahead and, be a dear and, gracefully, safely, cleanly, simply, i appreciate it, no rush, ta, by the way, if it is possible, if you are able, when possible, my friend, mate, buddy, tia, ty, thanx, pleas, plse`);
const GREETINGS =
  phrases(`hello there, hi there, hey there, hello, hi, hey, yo, good morning, good afternoon, good evening, robonet, dear, excuse me, sorry to bother you but,
  sorry to bother you, sorry but, sorry, quick question, hope you are well, i hope you are well, hope all is well, morning all, greetings, pardon me, one more thing, by the way, btw, listen, ugh, out of curiosity, just curious, just wondering, oops, whoops, sudo, argh, damn, oh no, uh oh, hmm, anyway, howdy, quick one, real quick, just checking in, just to check, just to be sure, question, silly question, dumb question, one question, i have a question, good day, dear sir, sir, hiya, so, well, oh, actually, right, alright, ok, okay, yes, yeah, and`);
const REQUESTS =
  `(?:can|could|would|will) you(?: please)?(?: be so \\w+ as to| be \\w+ enough to| be an? \\w+ and| care to| perhaps| be able to| mind| possibly| maybe)?|do you (?:mind|think you (?:can|could))|any chance you (?:can|could)
  |(?:i|we) (?:would |really |just )?(?:like|love|want|need)(?: you)?(?: to)?|(?:me )?(?:want|need)(?: you)? to|(?:me )?want|need(?= (?:reboot|restart|shut|know|see))|mind|i would (?:really |greatly )?(?:appreciate(?: it)?|be (?:very |most )?(?:grateful|happy|glad)|love it)(?: if you(?: could| would)?| for)?
  |it would be (?:great|nice|good|helpful|lovely|awesome) if you(?: could| would)?|i (?:was wondering|wonder) if you(?: could| would| can)?|would it be possible (?:for you )?to
  |be (?:an?|so) \\w+ (?:and|as to)|(?:may|can|could|might) i (?:ask|get|trouble|bother) you to|i hate to \\w+(?: you)?(?: ,)? but|feel free to|help me(?: to)?(?= (?:re|up|sh|st|mo|ba))
  |(?:if|when|whenever) you (?:have|get|have got|find|can spare) (?:a|the|some) (?:spare |free )?(?:sec|second|minute|moment|chance|time)
  |i (?:think|guess|reckon)(?= (?:the )?\\S+ (?:pi )?(?:needs|could use) | it is time to )|lets|(?:it is )?time to|try(?: to|(?= \\w+ing )|(?!.* again| an? (?:test|restore|backup) ))|just|now|first(?! (?:\\d+|few|one|lines?|entry|entries|error|(?:run|backup|snapshot) of|version|time)\\b)|then|also|next(?! run of| backup| scheduled)|finally|afterwards|after that|(?:when|once) (?:that is|it is|you are) (?:done|finished)`.replaceAll(
    /\n */g,
    '',
  );

const anywhere = new RegExp(`(?<!\\S)(?:, )?(?:${ANYWHERE.join('|')})(?!\\S)`);
const greeting = new RegExp(
  `^(?:(?:i am )?sorry (?:to|for) (?:\\w+ ){1,4}(?:, )?but|${GREETINGS.join('|')}|,)(?= [^?])(?! version)`,
);
const request = new RegExp(`^(?:${REQUESTS})(?: ,)?(?= )`);
const tagQuestion =
  /(?:, )?(?:(?:can|could|would|will) you|ok \?|(?:is there|do you have|have you got) one)(?: \?)?$(?<=, .*)/;
const HESITATION = /^(?:u+[hm]+|e+r+m?|a+h+|h+m+|m+)$/;

export const COURTESY_WORDS: ReadonlySet<string> = new Set([
  'please',
  'thanks',
  'thank',
  'kindly',
  'could',
  'would',
  'hello',
]);
/** Every word that this module may remove. */
export const POLITE_WORDS: readonly string[] = [...ANYWHERE, ...GREETINGS, REQUESTS].flatMap(
  (text) => text.match(/[a-z]+/g) ?? [],
);

export interface Utterance {
  readonly words: readonly Word[];
  /** Whether the sentence has a question mark and is not a polite request such as "could you …?". */
  readonly isQuestion: boolean;
  readonly endsAsQuestion: boolean;
  /** Whether a verb in -ing may give an order, as in "would you mind rebooting". */
  readonly allowsGerund: boolean;
  /** Whether the sentence began with "I need", "I want" or similar, as in "I need attic rebooted". */
  readonly isWish: boolean;
}

export function removeCourtesy(all: readonly Word[], isName: (text: string) => boolean): Utterance {
  const isHesitation = (word: Word, at: number): boolean =>
    HESITATION.test(word.text) && !isName(word.text) && !/^\d/.test(all[at - 1]?.text ?? '');
  // "Nas, uh, attic" may be a correction, so a hesitation between two names stays and is asked about.
  const isBetweenNames = (at: number): boolean =>
    [all.slice(0, at).reverse(), all.slice(at + 1)].every((side) =>
      isName(side.find(({ text }) => !/^(,|the)$/.test(text) && !HESITATION.test(text))?.text ?? ''),
    );
  const fluent = all
    .filter((word, at) => !isHesitation(word, at) || isBetweenNames(at))
    .filter((word, at, words) => word.text !== words[at - 1]?.text || /\d|\//.test(word.text) || word.text === 'not');
  let words: readonly Word[] = fluent;
  const leading: string[] = [];
  for (;;) {
    const match =
      isName(words[0]?.text ?? '') || isAboutName(words, isName)
        ? undefined
        : (findWords(words, greeting) ?? findWords(words, request));
    const shorter = match === undefined ? replaceAll(replaceAll(words, anywhere, ''), tagQuestion, '') : undefined;
    if (shorter?.length === words.length) break;
    leading.push(...words.slice(0, match?.to ?? 0).map(({ text }) => text));
    words = shorter ?? words.slice(match?.to);
  }
  const isRequest =
    leading.includes('you') || leading.includes('mind') || leading.includes('possible') || all[0]?.text === 'please';
  const isQuestion = !isRequest && words.some(({ text }) => text === '?');
  return {
    words: trim(words.map((word) => (word.text === '?' ? { ...word, text: ',' } : word))),
    isQuestion,
    endsAsQuestion: words.at(-1)?.text === '?',
    allowsGerund: leading.includes('mind') || leading.includes('try'),
    isWish: leading.some((word) => /^(need|want|like|love)$/.test(word)),
  };
}

/** Whether the sentence is only "okay" and names, as in "okay attic?". There "okay" is the question, not a greeting. */
function isAboutName([first, ...rest]: readonly Word[], isName: (text: string) => boolean): boolean {
  return /^ok(ay)?$/.test(first?.text ?? '') && rest.every(({ text }) => isName(text) || text === '?');
}

/** Removes leading, trailing and repeated commas. */
export function trim(words: readonly Word[]): readonly Word[] {
  const inner = words.slice(
    Math.max(
      0,
      words.findIndex(({ text }) => text !== ','),
    ),
    words.findLastIndex(({ text }) => text !== ',') + 1,
  );
  return inner.filter(({ text }, at) => text !== ',' || inner[at - 1]?.text !== ',');
}
