/**
 * Finds the request in a sentence that also gives a reason: "shut down the shed pi, I have to move it". A reason is
 * recognised by its grammar, so it may have any content words. Pure.
 */
import { anyOf } from './word-classes.ts';

const CONJUNCTION =
  anyOf(`because of, because, 'cause, cause, cos, coz, cuz, since, as, seeing as, given that, now that,
  so that, so, before, while, in case, just in case, in order to, due to, ahead of, bc, otherwise, to, for`);
/** A pattern for words that begin a new clause even without punctuation, as "its" does in "restart feeds its stuck". */
const RUN_ON = `(?<!\\b(?:${CONJUNCTION}|if|when|whether|unless|once|until|after|and|but|that|think|sure|where|what|how) )${anyOf(`it's,
  its(?= (?:not|been|so|too|really|stuck|frozen|slow|broken|dead|down|hung|\\w+ing)\\b)(?! \\w+ing \\w+s$), it (?:keeps|froze|hangs|won'?t), i'?m, we're, i (?:need|have to|want to|don'?t|never), nobody`)}`;
const BOUNDARY = new RegExp(
  `(?:[,;:.!?]+| [-–—]+) +(?:(${CONJUNCTION}) )?|—| \\(| (${CONJUNCTION}) | (?=${RUN_ON} )`,
  'gi',
);
/** The boundaries that surely end a clause. "To", "for" and "as" may also stand within one. */
const CLAUSE_END = new RegExp(
  `(?:[,;:.!]+|(?<=\\?)| [-–—]+) +(?:so )?|—| \\(| (?:because|since|so(?! (?:far|much|many))) | (?=${RUN_ON} )`,
  'i',
);
const PRONOUN =
  anyOf(`i, im, ive, we, it, its, they, he, she, there, theres, that, thats, this, nobody, no one, nothing,
  someone, somebody, something, everyone, everybody, everything, people, things`);
const FINITE_VERB =
  anyOf(`is, are, was, were, has, have, had, can, cannot, will, does, did, \\w+n'?t, keeps?, kept, seems?,
  looks?, feels?, sounds?, needs?, wants?, says?, gets?, got, went, came, broke, froze, hangs?, takes?, makes?, made, ran,
  should be, runs, uses, eats, works, loads, crashes, freezes, sucks, fell, lost, left, took, gave, said, told, bought, sold, could, might, shows, gives, \\w{2,}ed`);
/** Matches a statement: a subject and a verb, or a statement whose "I" or "it" is left out. */
const STATEMENT = new RegExp(
  `^(?:${PRONOUN}(?:'\\w+)? \\w|(?:[\\w'.-]+ ){1,5}${FINITE_VERB}\\b|(?:\\w+ ){0,2}\\w+'s (?:\\w+(?:ing|ed)|here|back|not|been|gone|dead|down|stuck|frozen|slow|broken|full|on|off|out|an?|too|so)\\b|` +
    `(?:need|have|want|going|about|got|time) to |(?:gotta|gonna|been|seems|looks|keeps|too|can'?t|won'?t|just (?:got|bought|saw|\\w+ed)|never|no longer|no new|heard|saw|found|bought|sold|forgot|tired|sick|done|off to|new|might as well) |` +
    `(?!the |my )(?:\\w+ ){0,2}(?:\\w{2,}(?:ing|ed)|stuck|frozen|hung|slow|dead|broken|again|time|cut|outage|storm|overdue)\\b)`,
  'i',
);
const FULL_STATEMENT = new RegExp(`^${PRONOUN}\\b|\\b${FINITE_VERB}\\b`, 'i');
const PURPOSE = new RegExp(
  `^${anyOf(`save, free, be, make, fix, clear, get, let, see, keep, avoid, pick up, apply, swap, replace, clean, cool, give,
    test, check, finish, help, block, watch, stream, host, store, manage, try, unstick, stop the, put, change, do, work, add, install, cut,
    the (?:holidays?|winter|summer|move|storm|electrician), (?:a|an|the) (?:\\w+ )+(?:swap|change|move|fix), (?:my|our) (?:\\w+ )?(?:films|movies|music|passwords|code|projects), reduce, maintenance, repairs?, cleaning, safety, good measure, peace of mind`)}\\b`,
  'i',
);
const QUESTION =
  /^(?:is|are|was|were|has|have(?! to)|do|does|did|can(?!'t)|could|would|will|should|what|why|which|who|how|where|when)\b/i;
/** Matches a clause that limits, corrects, quotes or withdraws the request, and so is not a mere reason. */
const QUALIFIER = new RegExp(
  `\\b${anyOf(`if, unless, once, until, till, provided, providing, assuming, long as, soon as, only (?:at|on|after|from|when), except,
    excluding, including, keeping, leaving out, skipping, (?<!n'?t |not )meant?, ignore, skip, (?<!^(?:i|we) )leave, leave (?!for)\\w+, keep running,
    stays?, remains?, alone, exempt, the one, that one(?! (?:is|has) (?:\\w+er|more)\\b), wait, hold (?:on|off), second thoughts?,
    mind, kidding, joking, joke, take (?:that|it) back, cancel, forget, scratch, maybe,
    perhaps, (?<!(?:be|make) )sure, wonder, wondering, idea, hypothetically, (?:just|only) (?:asking|thinking|testing|saying), deciding, undecided, debating, considering, (?:can|could) be done, pretend, example, dry run, mistake to, forbid\\w*,
    not to, not (?:allowed|supposed), wrong (?:one|node|pi|app), would (?!like|love|help|be (?:great|nice|good|lovely))\\w+,
    (?:has|have|needs?) to (?:finish|complete|end), must (?:finish|complete|end), (?:did|done) (?:it|that), (?<!want to |rather )do (?:it|that),
    never (?:said|asked|want\\w*|told|do), must not, mustn'?t, should not, shouldn'?t, (?:not|\\w+n'?t) (?:want|need) (?:you|that), not (?:now|yet|needed|necessary)`)}\\b` +
    `|^(?:no(?! one| longer| new)|not(?! \\w+ing)|(?:don'?t|do not|never)(?! (?:need|use|like|read)\\w* \\w)|and|or|but|then|only|when\\w*|after|starting|using|pending|awaiting|depending|following|limited|scheduled|delayed|just (?:the|its|my)|without|some ?time|any ?time)\\b` +
    `|^(?:\\w+ )?(?:the )?(?:morning|afternoon|evening|night|weekend|week|time)$|\\b(?:said|says?|typed|wrote|asked|told \\w+|not|\\w+n't)$`,
  'i',
);
/**
 * Matches words that may delay or narrow a request. They are ignored only in a full statement beside a request that is
 * harmless or says "now".
 */
const POSSIBLE_QUALIFIER = new RegExp(
  `\\b${anyOf(`when, whenever, only, using the, but, then, first, also, as well, without, instead, rather, other, others, rest,
    later, tomorrow, tonight, midnight, noon, afterwards, yet, next \\w+, every \\w+, on (?!holiday)\\w+day, at \\d\\w*,
    in \\w+ (?:minutes?|hours?|days?), already, myself, (?:not|\\w+n'?t) (?:want|need) to`)}\\b`,
  'i',
);
const HARMLESS =
  /\b(?:start|install|set up|back ?up|back .+ up|blink|undelete|back on|auto\S*|(?<!for )now)\b|^(?:is|are|wh\w+|how|show|list)\b/i;
/** Matches a closing remark that agrees with any order, such as "go ahead", and so can be removed. */
const ASSENT = new RegExp(
  `(?:,|\\.| -)? ${anyOf(`(?:so |please )?(?:go ahead|go for it|do it|do that)(?: please| now)?, i think, i guess, i suppose, i reckon,
    sorry(?: my \\w+)?, my (?:mistake|bad|fault), (?:maybe|hopefully|(?:and |to )?see if) (?:that|it)(?:'ll| will)? (?:helps?|fix(?:es)? it|works?|comes back),
    (?:instead of|rather than) (?:waiting.*|tonight|tomorrow|later), (?<=auto.*)i(?:'?ll| will| prefer to) do (?:it|that|them) (?:by hand|myself|manually), (?:don'?t|no need to) wait for .+, (?:but )?(?:don'?t|do not|no need to) (?:delete|remove|uninstall|wipe) (?:it|anything)(?<=^.*(?:stop|pause|off|down) .*),
    i'?ll (?:start|turn|switch|bring|plug) it (?:back|on|up|again).*`)}$`,
  'i',
);
const SEVERAL = /\b(?:all|every\w*|each|both|nodes|machines|pis|apps|services)\b/i;
const REFERENCE = /\b(?:it|its|them|that (?:one|pi|node|box)|th(?:e|at) (?:app|thing))\b/i;
/**
 * Matches requests that can only refer to the app that the reason names, wherever the name stands. `OF_NODE` does the
 * same for a node.
 */
const OF_APP = /\b(?:restart|bounce|kick|start|update|upgrade|install|roll|automatic|its data)\b/i;
const OF_NODE = /\b(?:that (?:pi|node|box)|reboot|drain|evacuate|blink|shut it down|(?:everything|apps|work) off)\b/i;
const DOUBT = /^(?:is (?:it|that (?:true|right|so))|(?:can|could) you (?:check|look)|any ideas?(?: why)?|why)\??$/i;
/**
 * Matches a closing circumstance, such as "after the storm", that does not change what a question about the present
 * asks.
 */
const CIRCUMSTANCE =
  /(?<=^(?:is|are|how is|how are) .*) (?:(?:after|despite|following) (?:the|that|this|all|my) [a-z ]+|(?:in|with) this [a-z]+|for (?:my|the) (?:wife|husband|partner|kids|family|son|daughter|parents|guests))(?=\??$)/i;
/** Matches a clause whose "to" continues it, and so begins no purpose: "I need to swap its power supply". */
const NEEDS_INFINITIVE = /\b(?:needs?|wants?|have|has|had|got|going|about|like|trying|plan|time)$/i;
const OPENER_WORDS_MAX = 3;
const BOUNDARIES_MAX = 6;

export interface Known {
  /** Whether the word names a node, an app or another thing of this mesh. */
  isName(word: string): boolean;
  /** Whether the word names a node, an app or a service. */
  isRunning(word: string): boolean;
  isNode(word: string): boolean;
  isVerbOfChange(word: string): boolean;
}

export function mayHaveReason(sentence: string): boolean {
  return sentence.search(BOUNDARY) >= 0;
}

/** Splits the sentence at the boundaries that surely end a clause. A question keeps its question mark. */
export function clausesOf(sentence: string): readonly string[] {
  return sentence
    .replaceAll('’', "'")
    .replace(/[\s.!)]+$/, '')
    .split(CLAUSE_END);
}

/**
 * Returns the requests that remain when a reason is removed from the sentence's start, its end or both, longest first.
 */
export function withoutReason(sentence: string, known: Known): readonly string[] {
  const text = sentence.replaceAll('’', "'").replace(/[\s.!)]+$/, '');
  const plain = text.replace(ASSENT, '');
  if (plain !== text) return [plain, ...withoutReason(plain, known)];
  const boundaries = [...text.matchAll(BOUNDARY)].slice(0, BOUNDARIES_MAX).map((match) => ({
    start: match.index + (match[0].startsWith('?') ? 1 : 0),
    end: match.index + match[0].length,
    conjunction: (match[1] ?? match[2])?.toLowerCase(),
  }));
  const openings = boundaries.filter(
    ({ start, conjunction = 'so' }) =>
      conjunction === 'so' && (isReason(text.slice(0, start), undefined, known) || isOpener(text, start, known)),
  );
  const endings = boundaries.filter(
    ({ start, end, conjunction }) =>
      !NEEDS_INFINITIVE.test(text.slice(0, start)) && isReason(text.slice(end), conjunction, known),
  );
  if (CIRCUMSTANCE.test(text)) return [text.replace(CIRCUMSTANCE, '')];
  return [undefined, ...openings]
    .flatMap((opening) =>
      [undefined, ...endings].flatMap((ending) => {
        const request = text.slice(opening?.end, ending?.start);
        const reason = `${text.slice(0, opening?.start ?? 0)} ${text.slice(ending?.end ?? text.length)}`.trim();
        const isQualified = POSSIBLE_QUALIFIER.test(reason) && !(HARMLESS.test(request) && FULL_STATEMENT.test(reason));
        return request === '' || reason === '' || isQualified ? [] : (complete(request, reason, known) ?? []);
      }),
    )
    .sort((a, b) => b.length - a.length);
}

/** Whether the text before `end` is only a short opening: an exclamation, or a heading before a question. */
function isOpener(text: string, end: number, known: Known): boolean {
  const opener = text.slice(0, end);
  const words = wordsIn(opener);
  const isSetOff = text[end] === '!' || (text[end] === ':' && text.endsWith('?'));
  const hasMeaning =
    QUALIFIER.test(opener) ||
    /\d|day\b|\blast\b/i.test(opener) ||
    words.some((word) => known.isName(word) || known.isVerbOfChange(word));
  return isSetOff && words.length <= OPENER_WORDS_MAX && !hasMeaning;
}

function isReason(text: string, conjunction: string | undefined, known: Known): boolean {
  const clauses = text.split(/[,;.!] +| and /);
  const isPurpose = /^(?:to|for|in order to)$/.test(conjunction ?? '');
  const isRequest = (clause: string): boolean => {
    const [first = '', second = ''] = wordsIn(clause.replace(/^please /i, ''));
    // "Power is out" and "update broke it" begin with a noun.
    const isSubject = new RegExp(`^(?:${FINITE_VERB}|cut|outage|supply)$`).test(second);
    return (
      QUESTION.test(clause) ||
      /^(?:show|list|tell|check|let|get|give)$/.test(first) ||
      (known.isVerbOfChange(first) && !isSubject)
    );
  };
  if (text.includes('?') || clauses.some((clause) => QUALIFIER.test(clause))) return false;
  if (clauses.slice(isPurpose ? 1 : 0).some(isRequest)) return false;
  if (isPurpose) return PURPOSE.test(text);
  // "As it was" and "before it broke" name an earlier state.
  if (
    /^(?:as|before|since|while)$/.test(conjunction ?? '') &&
    /^\w+ (?:was|were|\w{2,}[^e]ed|broke|left|went|last)\b/.test(text)
  )
    return false;
  if (/^(?:before|while|ahead of)$/.test(conjunction ?? ''))
    return /^(?:i|we|it \w+s|\w+ing|(?:the|my|our) (?:\w+ (?:arrives?|comes?|hits|gets? here)|storm|holiday|trip|move|electrician|power))\b|\b(?:is|are) being\b/i.test(
      text,
    );
  return (
    /^(?:because|due to)/.test(conjunction ?? '') || /^just (?:in case|to be safe)$/i.test(text) || STATEMENT.test(text)
  );
}

/**
 * Returns the request, completed with the name that its reason supplies if needed. Returns undefined if dropping the
 * reason may change what the request is about.
 */
function complete(request: string, reason: string, known: Known): string | undefined {
  // "One" stands for a thing in the reason.
  if (/\b(?:there|have|got) one\??$/i.test(request)) return undefined;
  const own = wordsIn(request).filter((word) => known.isName(word));
  const others = [...new Set(wordsIn(reason))].filter((word) => known.isName(word) && !own.includes(word));
  const [other] = others;
  const isMeant = (name: string): boolean =>
    isTopic(name, reason) ||
    (known.isNode(name) ? OF_NODE.test(request) && !isPlace(name, reason) : OF_APP.test(request));
  const topic = own.length === 0 && other !== undefined && others.length === 1 && isMeant(other) ? other : undefined;
  if (topic !== undefined && DOUBT.test(request)) return `status of ${topic}`;
  // "The wiki update went badly, undo it".
  const isOfUpdate = topic !== undefined && /\b(?:update|upgrade|new version)\b/i.test(reason);
  if (isOfUpdate && /\b(?:undo|install) it\b/i.test(request)) return request.replace(REFERENCE, `the ${topic} update`);
  if (own.length === 0 && REFERENCE.test(request)) return topic && request.replace(REFERENCE, topic);
  // "The nas makes a noise, is the disk ok?"
  if (topic !== undefined && !SEVERAL.test(request) && (QUESTION.test(request) || /\b(?:back|undo)\b/i.test(request)))
    return request.replace(/\??$/, ` ${topic}$&`);
  // A backup covers everything.
  if (other === undefined || /^(?!wh|how|is |did ).*\b(?:a backup|back up now)\b/i.test(request)) return request;
  // "Reboot all nodes, the nas is busy" may exclude it, and "restart web, mqtt is stuck too" may include it.
  const mayChangeTargets =
    (own.length === 0 && (QUESTION.test(request) || others.some((word) => known.isRunning(word)))) ||
    SEVERAL.test(request) ||
    /\btoo$|\b(?:needs?|wants?|should)\b/i.test(reason);
  return mayChangeTargets ? undefined : request;
}

/**
 * Whether a node's name is used as a place in the reason. "The router in the kitchen" and "the kitchen radio" do not
 * mean the node kitchen.
 */
function isPlace(name: string, reason: string): boolean {
  const words = wordsIn(reason);
  const isOfMachine = words.some((word) => /^(?:pi|node|card|disk|drive|fan|case|power|rewiring)$/.test(word));
  return !isOfMachine && /^(?:the|my|in|on|by|near|at)$/.test(words[words.indexOf(name) - 1] ?? '');
}

/**
 * Whether the name is itself the subject or object of the reason. In "the light in the kitchen is on", "kitchen" is
 * neither.
 */
function isTopic(name: string, reason: string): boolean {
  const words = wordsIn(reason).filter(
    (word) => !/^(?:the|my|our|pi|app|node|service|think|new|version|update|upgrade)$/.test(word),
  );
  const at = words.indexOf(name);
  const before = words[at - 1] ?? '';
  const after = words[at + 1];
  const endsPhrase =
    after === undefined ||
    new RegExp(
      `^(?:${FINITE_VERB}|should|to|by|any|anymore|now|again|not|for|and|so|back|this|today|yesterday|earlier|last|at|in|from|much|these|right|please|\\w+ing|stuck|frozen|dead|down|slow)$`,
    ).test(after);
  return endsPhrase && !/^(?:in|on|of|at|to|from|by|near|for|behind|under)$/.test(before);
}

export function wordsIn(text: string): readonly string[] {
  return (
    text
      .toLowerCase()
      .replaceAll(/'s\b/g, '')
      .match(/\w+(?:['./-]\w+)*/g) ?? []
  );
}
