/** Decides what words with several meanings mean beside their neighbours: "running", "full", "cpu", "system", a service's name. Pure. */
import type { Condition } from '#agent/features/work/workflows/public/plans/graph.ts';
import type { Lexicon, Tag, Token } from './lexicon.ts';
import { ask, spanOf } from './reading.ts';
import { resemblesName } from './spelling.ts';

/** What earlier parts of the sentence were about, for "it" and for a number without a noun. */
export interface Context {
  readonly questions?: readonly string[];
  readonly service?: string | undefined;
}

type Rule = (tokens: readonly Token[], lexicon: Lexicon, context: Context) => readonly Token[];

export function disambiguate(tokens: readonly Token[], lexicon: Lexicon, context: Context): readonly Token[] {
  const rules: readonly Rule[] = [
    bootTime,
    groupsOfNodes,
    comparedNodes,
    systemAsNode,
    serviceState,
    textValues,
    running,
    full,
    processMemory,
    resources,
    genericNouns,
    tense,
    upAsOnline,
  ];
  return rules.reduce((result, rule) => rule(result, lexicon, context), tokens);
}

export function questionOf(token: Token | undefined): string | undefined {
  if (token?.kind === 'condition') return token.condition.question;
  return token?.kind === 'rank'
    ? token.rank.question
    : token?.kind === 'topic' || token?.kind === 'superlative' || token?.kind === 'compare'
      ? token.question
      : undefined;
}

export function retag({ text, raw, start, end, before }: Token, tag: Tag): Token {
  return { ...tag, text, raw, start, end, before };
}

/** Replaces the tokens in `parts` with a single token that has `tag`, at the position of the first part. */
export function merge(tokens: readonly Token[], parts: readonly Token[], tag: Tag): readonly Token[] {
  const ordered = tokens.filter((token) => parts.includes(token));
  const text = ordered.map((token) => token.text).join(' ');
  const span = spanOf(ordered);
  // In "memory is not low", the "not" moves in front of what it negates.
  const not = tokens.find(
    (token) =>
      token.kind === 'not' &&
      !parts.includes(token) &&
      token.start >= span.start &&
      token.end <= span.end &&
      token !== tokens[tokens.indexOf(ordered[0] ?? token) - 1],
  );
  const merged = (first: Token): Token => ({
    ...retag(first, tag),
    text,
    ...span,
    ...(not !== undefined && { before: tokens[tokens.indexOf(not) + 1]?.before ?? [] }),
  });
  return tokens.flatMap((token) =>
    token === ordered[0]
      ? [...(not === undefined ? [] : [not]), merged(token)]
      : parts.includes(token) || token === not
        ? []
        : [token],
  );
}

export function has(tokens: readonly Token[], ...kinds: readonly Token['kind'][]): boolean {
  return tokens.some(({ kind }) => kinds.includes(kind));
}

export function isAbout(tokens: readonly Token[], ...questions: readonly string[]): boolean {
  return tokens.some((token) => questions.includes(questionOf(token) ?? ''));
}

/** Returns the tokens around `token`, up to the nearest conjunction, comma or word for nodes on each side. */
function phraseAround(tokens: readonly Token[], token: Token): readonly Token[] {
  const isBoundary = (other: Token): boolean => has([other], 'and', 'or', 'comma', 'but', 'if', 'nodes', 'node');
  const at = tokens.indexOf(token);
  const end = tokens.findIndex((other, index) => index > at && isBoundary(other));
  return tokens.slice(
    tokens.findLastIndex((other, index) => index < at && isBoundary(other)) + 1,
    end < 0 ? undefined : end,
  );
}

const UPTIME = { kind: 'topic', question: 'load', column: 'uptime' } as const;

/**
 * Reads words about rebooting as a question about uptime: "when was attic rebooted?", "rebooted in the last 2 days".
 */
const bootTime: Rule = (tokens) => {
  const boot = tokens.find(
    ({ text }) =>
      /^(rebooted|restarted|booted)$/.test(text) ||
      (/^(reboot|restart|boot|start|started)$/.test(text) &&
        has(tokens, 'past') &&
        (!text.startsWith('start') || has(tokens, 'when'))),
  );
  if (boot === undefined || tokens.some(({ before }) => before.some((word) => /^(i|you|we)$/.test(word))))
    return tokens;
  const last = tokens.find(({ text }) => /^(last|past|within)$/.test(text));
  const hour = tokens.find(({ kind, text }) => kind === 'recent' && text.endsWith('hour'));
  if (hour !== undefined)
    return merge(tokens, [boot, hour, ...(last === undefined ? [] : [last])], {
      kind: 'condition',
      condition: { question: 'load', column: 'uptime', is: '<', value: 3_600 },
    });
  const after = tokens.slice(tokens.indexOf(boot) + 1).find(({ text }) => !/^(last|past|within)$/.test(text));
  if (after?.kind === 'number')
    return merge(tokens, [boot, ...tokens.filter(({ text }) => /^(last|past|within)$/.test(text))], {
      kind: 'compare',
      is: '<',
      question: 'load',
    });
  if (after?.kind === 'compare' && has(tokens, 'not'))
    return merge(tokens, [boot, after], { kind: 'compare', is: '<=', question: 'load' });
  if (last !== undefined && !has(tokens, 'when'))
    return tokens.map((token) =>
      token === boot
        ? retag(token, UPTIME)
        : token === last
          ? retag(token, { kind: 'superlative', order: 'bottom', sense: 'length' })
          : token,
    );
  const isTime =
    has(tokens, 'when', 'since', 'recent') ||
    tokens.some((token) => token.text === 'how long ago' || (token.kind === 'superlative' && token.sense === 'length'));
  return isTime && !has(tokens, 'not') ? merge(tokens, last === undefined ? [boot] : [boot, last], UPTIME) : tokens;
};

/**
 * Resolves words for groups of nodes: "the hottest pi" ranks all Pis, and the number in "all 4 nodes" or "the 2 pis" is
 * dropped if it only repeats the group's size.
 */
const groupsOfNodes: Rule = (tokens, lexicon) =>
  tokens.flatMap((token, at) => {
    const previous = tokens[at - 1];
    const next = tokens[at + 1];
    if (token.kind === 'ambiguous' && (previous?.kind === 'superlative' || token.before.includes('whichever')))
      return [retag(token, { kind: 'name', names: token.names })];
    if (token.kind === 'ambiguous' && token.before.some((word) => /^(what|which)$/.test(word)) && has(tokens, 'name'))
      return [retag(token, { kind: 'topic', question: 'inventory' })];
    if (token.kind !== 'number' || has(tokens, 'superlative')) return [token];
    const size =
      next?.kind === 'name'
        ? next.names.length
        : previous?.kind === 'all' && (next === undefined || next.kind === 'nodes')
          ? lexicon.names.length
          : 0;
    return token.value === size && size > 1 && previous?.kind !== 'compare' ? [] : [token];
  });

/** Turns a comparison of named nodes into a ranking: "which is hotter, attic or shed?". */
const comparedNodes: Rule = (tokens) => {
  const names = tokens.filter((token) => token.kind === 'name');
  const isGroup =
    names.length === 1 &&
    (names[0]?.names.length ?? 0) > 1 &&
    !has(tokens, 'than') &&
    !tokens.some(({ text }) => text.endsWith(' than'));
  if ((names.length !== 2 && !isGroup) || has(tokens, 'number')) return tokens;
  return tokens.flatMap((token) => {
    if (token.kind === 'than') return [];
    if (token.kind === 'more' || token.kind === 'less')
      return [
        retag(token, {
          kind: 'superlative',
          order: token.kind === 'more' ? 'top' : 'bottom',
          sense: token.text === 'higher' ? 'level' : 'amount',
        }),
      ];
    if (token.kind !== 'compare' || token.question === undefined) return [token];
    return [
      retag(token, {
        kind: 'superlative',
        order: token.is === '>' ? 'top' : 'bottom',
        sense: 'level',
        question: token.question,
      }),
    ];
  });
};

/** Reads "up" as "online", as in "which nodes are up?", unless something else in the sentence is about time. */
const upAsOnline: Rule = (tokens) => {
  const [up, ...others] = tokens.filter((token) =>
    has(
      [token],
      'topic',
      'condition',
      'implied',
      'superlative',
      'compare',
      'number',
      'since',
      'when',
      'past',
      'recent',
    ),
  );
  const isAboutTime = tokens.some(({ before }) => before.includes('been'));
  return up?.text === 'up' && others.length === 0 && !isAboutTime
    ? tokens.map((token) => (token === up ? retag(token, { kind: 'online' }) : token))
    : tokens;
};

const systemAsNode: Rule = (tokens) => {
  const isNode = has(
    tokens,
    'topic',
    'condition',
    'implied',
    'superlative',
    'compare',
    'online',
    'offline',
    'running',
    'resources',
  );
  return tokens.map((token) =>
    token.kind === 'system'
      ? retag(
          token,
          isNode ? { kind: token.text === 'system' ? 'node' : 'nodes' } : { kind: 'topic', question: 'inventory' },
        )
      : token,
  );
};

/**
 * Turns a service's name and the words about it into a condition: "is nginx running?", "status of the backup service",
 * "nginx logs".
 */
const serviceState: Rule = (tokens, lexicon, context) => {
  const isServiceNoun = (token: Token | undefined): boolean => token?.kind === 'topic' && token.question === 'services';
  const isState = (token: Token): boolean =>
    has([token], 'running', 'stopped', 'online', 'offline') ||
    questionOf(token) === 'services' ||
    /^(up|status|state|ok|okay|healthy|fine)$/.test(token.text);
  const names = tokens.filter((token, at) => {
    if (token.kind === 'service') return true;
    if (
      !has([token], 'unknown', 'unsupported') ||
      !/^\w[\w.@-]+$/.test(token.text) ||
      resemblesName(token.text, lexicon)
    )
      return false;
    if (tokens[at + 1]?.text === 'service' || (tokens[at - 1]?.text === 'service' && token.before.length === 0))
      return tokens[at + 1]?.before.length !== 1 || tokens[at - 1]?.text === 'service';
    const verb = tokens[at + (tokens[at + 1]?.kind === 'not' ? 2 : 1)];
    return (
      token.kind === 'unknown' &&
      (token.text.endsWith('.service') ||
        (token.before.at(-1) === 'is' && !token.before.includes('what') && verb?.text === 'running'))
    );
  });
  const states = tokens.filter(isState);
  const [name] = names;
  if (name !== undefined && names.length === 1 && isAbout(tokens, 'logs'))
    return merge(tokens, [name, ...tokens.filter(isServiceNoun)], {
      kind: 'condition',
      condition: exists('logs', 'message', { program: name.raw }),
    });
  const service =
    name?.raw.replace(/\.service$/, '') ??
    (has(tokens, 'pronoun') && !has(tokens, 'topic') ? context.service : undefined);
  if (service === undefined) {
    const stopped = tokens.find(
      (token) =>
        has([token], 'stopped', 'offline') ||
        token.text === 'broken' ||
        (token.kind === 'not' && has(tokens, 'running')),
    );
    if (stopped !== undefined && tokens.some(isServiceNoun))
      ask(
        'stopped services are not listed. Name one, or ask for those that failed.',
        spanOf(tokens),
        'failed services',
      );
    // "Did it fail?" is about services only if they are mentioned.
    const failed = tokens.find((token) => token.kind === 'condition' && token.condition.question === 'services');
    if (failed !== undefined && !tokens.some(isServiceNoun) && !has(tokens, 'any'))
      ask(`what has failed?`, failed, 'failed services', 'problems');
    return tokens;
  }
  if (names.length > 1) ask('ask about one service at a time.');
  if (states.length === 0 && !has(tokens, 'implied') && !tokens.some(({ before }) => before.includes('run')))
    return tokens;
  const isFailed = states.some(({ kind }) => kind === 'condition');
  const negations = tokens.filter(({ kind }) => kind === 'not');
  const isNegated = (negations.length + (has(states, 'stopped', 'offline') ? 1 : 0)) % 2 === 1;
  const condition = exists('services', 'service', { service, state: isFailed ? 'failed' : 'running' });
  return merge(tokens, [...names, ...states, ...negations], {
    kind: 'condition',
    condition: isNegated ? { ...condition, rows: 'none' } : condition,
  });
};

function exists(question: string, column: string, match: Readonly<Record<string, string>>): Condition {
  return { question, column, is: 'exists', value: 0, match };
}

const SYSTEMS = /^(debian|ubuntu|raspbian|fedora|alpine|armbian|bookworm|bullseye|trixie)$/;

/** Turns phrases such as "port 22", "kernel 6.1" and "running Debian" into conditions that match text. */
const textValues: Rule = (tokens) =>
  tokens.reduce((result, token, at) => {
    const before = tokens[at - 1];
    const noun = tokens[at - (tokens[at - 1]?.text === 'version' ? 2 : 1)];
    const condition = (parts: readonly (Token | undefined)[], value: Condition): readonly Token[] =>
      merge(
        result,
        parts.filter((part) => part !== undefined),
        { kind: 'condition', condition: value },
      );
    if (token.kind === 'unknown' && SYSTEMS.test(token.text)) {
      const version = tokens[at + 1]?.kind === 'number' ? tokens[at + 1] : undefined;
      if (version !== undefined)
        ask(`ask for the operating systems to see their versions.`, spanOf([token, version]), token.text);
      return isAbout(tokens, 'inventory') && !has(tokens, 'nodes')
        ? merge(result, [token], { kind: 'topic', question: 'inventory' })
        : condition([token], exists('inventory', 'os', { os: token.text }));
    }
    if (!/^\d[\w.+-]*$/.test(token.text) || token.kind === 'name' || token.before.some((word) => word !== 'is'))
      return result;
    if (noun?.text === 'port')
      return condition([noun, token], exists('ports', 'port', { port: token.text, state: 'open' }));
    return noun?.text === 'kernel' || noun?.text === 'agent'
      ? condition([noun, before, token], exists('inventory', noun.text, { [noun.text]: token.text }))
      : result;
  }, tokens);

/**
 * Resolves the word "running": "what is running on attic?" lists processes, "running for 3 days" is uptime, and
 * "running hot" only means hot.
 */
const running: Rule = (tokens) =>
  tokens.flatMap((token, at) => {
    const next = tokens[at + 1];
    if (
      token.kind === 'online' &&
      tokens.some((other) => other.kind === 'topic' && !other.isGeneric) &&
      token.text === 'reachable'
    )
      return [];
    if (
      token.kind === 'online' &&
      (tokens.some(({ text }) => text === 'how long') || next?.before.includes('for') === true)
    )
      return [retag(token, UPTIME)];
    if (token.kind !== 'running') return [token];
    if (has(tokens, 'count') && tokens[at - 2]?.kind === 'unit') return [retag(token, UPTIME)];
    const earlier = tokens.slice(0, at);
    const asksWhat = token.before.includes('what')
      ? !has(earlier, 'topic')
      : earlier[0]?.before.includes('what') === true && earlier.every(({ kind }) => kind === 'name');
    const isHeading =
      (at === 0 || (at === 1 && /^(anything|something|everything)$/.test(tokens[0]?.text ?? ''))) &&
      /^run(s|ning)$/.test(token.text) &&
      next?.before.includes('on') === true;
    if (
      (asksWhat || isHeading) &&
      token.text !== 'working' &&
      !has(tokens.slice(at + 1, at + 2), 'condition', 'superlative', 'level', 'compare')
    )
      return [retag(token, { kind: 'topic', question: 'processes' })];
    if (has(tokens, 'topic', 'condition', 'superlative', 'compare', 'level', 'need')) return [];
    return [
      retag(
        token,
        token.text === 'working' ? { kind: 'topic', question: 'health', isGeneric: true } : { kind: 'online' },
      ),
    ];
  });

/**
 * Resolves the word "full": beside "memory" it refers to memory instead of disks, and in "a full scan" it is dropped.
 */
const full: Rule = (tokens) =>
  tokens.flatMap((token, at) => {
    if (!/\b(full|fullest|filling up)$/.test(token.text)) return [token];
    const next = tokens[at + 1];
    if (
      token.text === 'full' &&
      next?.before.length === 0 &&
      has([next], 'topic', 'implied') &&
      !isAbout([next], 'disk', 'memory')
    )
      return [];
    const others = phraseAround(tokens, token).filter((other) => other !== token);
    if (!isAbout(others, 'memory') || isAbout(others, 'disk')) return [token];
    return [
      token.kind === 'condition'
        ? { ...token, condition: { ...token.condition, question: 'memory' } }
        : ({ ...token, question: 'memory' } as Token),
    ];
  });

const PROCESS_MEMORY = { kind: 'topic', question: 'processes', column: 'memory' } as const;

/**
 * Reads "memory" as the memory of processes in questions such as "which programs use the most memory?" and "what is
 * eating the memory?".
 */
const processMemory: Rule = (tokens) => {
  const [first] = tokens;
  const isCulprit =
    first?.kind === 'aspect' &&
    first.aspect === 'used' &&
    !/^(usage|utili|consumption|used|use$|in use)/.test(first.text) &&
    first.before.some((word) => /^(what|who)$/.test(word));
  const asksWhat =
    isCulprit &&
    !has(tokens, 'nodes', 'node') &&
    (has(tokens, 'name') || (first.before.includes('what') && !has(tokens, 'compare')));
  if (asksWhat && !isAbout(tokens, 'memory', 'ports'))
    ask('only the memory of processes is measured, not their CPU or disk use.', spanOf(tokens), 'processes');
  return tokens.flatMap((token) => {
    if (asksWhat && token.kind === 'all') return [];
    if (token.kind !== 'topic' || token.question !== 'memory') return [token];
    return [asksWhat || isAbout(phraseAround(tokens, token), 'processes') ? retag(token, PROCESS_MEMORY) : token];
  });
};

const resources: Rule = (tokens) =>
  tokens.flatMap((token) => {
    if (token.kind !== 'resources') return [token];
    if (has(tokens, 'superlative', 'compare', 'level') || has(phraseAround(tokens, token), 'topic'))
      return [retag(token, { kind: 'unsupported' })];
    return ['load', 'memory', 'disk'].map((question) => retag(token, { kind: 'topic', question }));
  });

/** Drops a generic noun that stands beside a specific noun: "disk status", "cpu temperature", "is the memory ok?". */
const genericNouns: Rule = (tokens) =>
  tokens.flatMap((token, at) => {
    const others = phraseAround(tokens, token).filter((other) => other !== token && questionOf(other) !== undefined);
    if (token.kind === 'bad' || token.kind === 'log') {
      if (token.kind === 'log')
        return isAbout(tokens, 'logs')
          ? []
          : [retag(token, has(tokens, 'any') ? { kind: 'topic', question: 'logs' } : { kind: 'unknown' })];
      return has(tokens, 'topic', 'condition') ? [] : [retag(token, { kind: 'topic', question: 'health' })];
    }
    if (token.kind !== 'topic') return [token];
    if (
      token.text.startsWith('the other') &&
      !tokens.some((other) => other !== token && questionOf(other) === 'ping') &&
      has(tokens.toSpliced(at, 1), 'topic', 'online', 'implied')
    )
      ask('other than which node? Say for example "all nodes except attic".');
    if (
      (token.question === 'services' && isAbout(others, 'ports')) ||
      (token.text.endsWith('slow') && isAbout(others, 'ping'))
    )
      return [];
    if (token.isGeneric !== true) return [token];
    if (token.question === 'load') {
      if (isAbout(others, 'temperature', 'inventory') && !isAbout(others, 'memory', 'disk')) return [];
      return token.before.includes('what') && tokens[at + 1]?.before.includes('does') === true
        ? [retag(token, { kind: 'topic', question: 'inventory' })]
        : [token];
    }
    if (tokens[at - 1]?.kind === 'not') return [token];
    const isSpecific = (other: Token): boolean =>
      other.kind === 'topic' &&
      other.question !== token.question &&
      (other.isGeneric !== true || token.question === 'health');
    if (token.text === 'network' && tokens[at + 1]?.kind === 'nodes') return [];
    if (token.question === 'ping')
      return others.some((other) => isSpecific(other) && isAbout([other], 'addresses', 'ports', 'security'))
        ? []
        : [token];
    return token.question === 'health' &&
      others.some((other) => isSpecific(other) || (other.kind === 'condition' && other.condition.is === 'exists'))
      ? []
      : [token];
  });

/**
 * Drops words about time that the query covers, and marks the rest as unsupported. Queries report the present; only
 * logs, failures, findings and boot time cover the past.
 */
const tense: Rule = (tokens) =>
  tokens.flatMap((token) => {
    const isUptime = tokens.some(
      (other) =>
        (other.kind === 'topic' && other.column === 'uptime') ||
        (other.kind === 'compare' && other.question === 'load') ||
        (other.kind === 'condition' && other.condition.column === 'uptime'),
    );
    const isUnderstood = {
      past:
        isUptime ||
        isAbout(tokens, 'logs', 'services', 'security') ||
        tokens.some(({ before }) => before.includes('wondering')),
      when: isUptime,
      since: isUptime,
      why: tokens.some(({ text }) => /^(slow|sluggish|laggy)$/.test(text)),
      today: !isAbout(tokens, 'logs') && !has(tokens, 'superlative', 'past'),
      recent:
        isAbout(tokens, 'logs') ||
        (token.text === 'latest' && !isAbout(tokens, 'inventory', 'processes')) ||
        (!token.text.endsWith('hour') && (isUptime || isAbout(tokens, 'security', 'health', 'services'))),
    };
    // "In the past 48 hours" is no comparison.
    if (token.text === 'past' && token.before.some((word) => /^(the|in|for|this)$/.test(word)))
      return [retag(token, { kind: 'unsupported' })];
    if (/^times?$/.test(token.text) && (isUptime || isAbout(tokens, 'ping')) && !has(tokens, 'count')) return [];
    if (!Object.hasOwn(isUnderstood, token.kind)) return [token];
    return isUnderstood[token.kind as keyof typeof isUnderstood] ? [] : [retag(token, { kind: 'unsupported' })]; // checked above
  });
