/** Sentences about language models. */
import { counted, listOf, momentWords, unknownFor } from '#agent/platform/contract/answers.ts';
import {
  ABOUT_STATE,
  type Answer,
  frame,
  type NameType,
  STATE_WORDS,
  type TimeRange,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import { DAY } from '#core/time/time.ts';
import type { StrikerList, UsageReport } from './contract.ts';

const MODELS = 'model, language model, ai model, llm, striker, forge, ollama, chatbot, local model, local ai';
const MODEL: NameType = {
  nouns: 'model',
  list: async (api) => [
    ...new Set((await api.call('forge.list', {})).strikers.flatMap(({ models }) => models.map(({ id }) => id))),
  ],
  aliases: (id) => [id.replace(/:.*/, ''), id.replace(/[^a-z].*/i, '')],
};

const SPEED = 'fast, fastest, quick, quickest, slow, slowest, speed, tokens per second, throughput, performance';
const CONTEXT = 'context, context window, context size, context length';
const ASK = 'ask, prompt, tell';
const TASK =
  /^(to )?(what|why|how|who|explain|give|calculate|list|name|write|summari[sz]e|translate|describe|tell|answer|suggest|draft|compose|generate|come up with)\b/i;
const prompt = { type: 'text', isRequired: true } as const;

function modelsAnswer(
  { strikers, unreachable }: StrikerList,
  asked: { readonly node?: string | undefined; readonly model?: string },
): Answer {
  const rows = strikers
    .flatMap(({ node, state, models }) => models.map(({ id }) => ({ model: id, node, state })))
    .filter(({ node, model }) => node === (asked.node ?? node) && model === (asked.model ?? model));
  const ready = rows.filter(({ state }) => state === 'ready').map(({ model, node }) => `${model} on ${node}`);
  const others = rows
    .filter(({ state }) => state !== 'ready')
    .map(({ model, node, state }) => `${model} on ${node} (${state})`);
  const unready = others.length === 0 ? '' : ` Not ready: ${listOf(others)}.`;
  const none =
    asked.model === undefined
      ? `No language model is available${asked.node === undefined ? '' : ` on ${asked.node}`}.`
      : `${asked.model} is not ready.`;
  return {
    text:
      (ready.length === 0 ? none : `Available language models: ${ready.join(', ')}.`) +
      unready +
      unknownFor(unreachable),
    rows,
  };
}

/** Answers a question about the models' speeds and context sizes, listing the fastest model first. */
function specsAnswer({ strikers, unreachable }: StrikerList, { model }: { readonly model?: string }): Answer {
  const rows = strikers
    .flatMap(({ node, models }) => models.map((one) => ({ ...one, node })))
    .filter(({ id }) => id === (model ?? id))
    .toSorted((a, b) => (b.tokensPerSecond ?? 0) - (a.tokensPerSecond ?? 0))
    .map(({ id, node, tokensPerSecond, contextTokens }) => ({
      model: id,
      node,
      'tokens/s': tokensPerSecond?.toFixed(1) ?? null,
      context: contextTokens,
    }));
  const sentences = (rows.length > 3 ? [...rows.slice(0, 2), ...rows.slice(-1)] : rows).map((row) => {
    const speed = row['tokens/s'] === null ? 'has no measured speed' : `writes ${row['tokens/s']} tokens a second`;
    return `${row.model} on ${row.node} ${speed}, and has a context of ${counted(row.context, 'token')}.`;
  });
  const scope = rows.length > 3 ? `The two fastest and the slowest of ${String(rows.length)}: ` : '';
  return { text: scope + (sentences.join(' ') || 'No language model is available.') + unknownFor(unreachable), rows };
}

function usageAnswer(
  { rows, unreachable }: UsageReport,
  asked: { readonly range: TimeRange | undefined; readonly most: readonly string[] | undefined },
): Answer {
  const tokensOf = (some: UsageReport['rows']): number =>
    some.reduce((sum, row) => sum + row.promptTokens + row.completionTokens, 0);
  const sharesBy = (key: 'user' | 'node'): string => {
    const groups = [...Map.groupBy(rows, (row) => row[key])].toSorted(([, a], [, b]) => tokensOf(b) - tokensOf(a));
    return `Tokens by ${key}: ${listOf(groups.map(([name, own]) => `${name} ${String(tokensOf(own))}`))}.`;
  };
  const requests = rows.reduce((sum, row) => sum + row.requests, 0);
  const joules = rows.reduce((sum, row) => sum + row.joules, 0);
  const period =
    asked.range === undefined
      ? 'in the last 30 days'
      : `counted in whole days from about ${momentWords(asked.range.from)} until now`;
  const total = `${counted(tokensOf(rows), 'token')} in ${counted(requests, 'request')}, ${period}.`;
  const shares = `${sharesBy('user')} ${sharesBy('node')} Use by model is not recorded.`;
  const energy =
    joules === 0 ? 'Their energy is unknown.' : `Strikers with a known power used ${(joules / 3_600).toFixed(1)} Wh.`;
  const sentences = asked.most === undefined ? [total, shares, energy] : [shares, total, energy];
  return { text: (rows.length === 0 ? total : sentences.join(' ')) + unknownFor(unreachable), rows };
}

export const vocabulary: Vocabulary = {
  topic: 'language models',
  frames: [
    frame({
      method: 'forge.list',
      commands: ['forge list'],
      examples: [
        '(list|show [me]) [the] language models [on {node}]',
        '(what|which) [language] models (are available|do i have)',
      ],
      nouns: [`${MODELS}, ai, inference server, chatgpt, gpt, artificial intelligence, ai assistant`],
      coversNegation: true,
      also: `${ABOUT_STATE}, loaded, installed, use, i use, serve, served, serving, local, locally, ai, ask, server, hosted, downloaded, offer, chat, talk, large, backend, endpoint, set up,
        run, we use, we ask, chat with, talk to, answer, question, possible, gpu, pulled, supported, support`,
      slots: { node: { type: 'node' } },
      answer: modelsAnswer,
    }),
    frame({
      method: 'forge.list',
      commands: ['forge list'],
      examples: ['which models can i use'],
      nouns: [
        'models, llm, ai model',
        'we have, i have, available, installed, loaded, i use, we use, i ask, there, served, serving, ready, downloaded, hosted, ai, running',
      ],
      also: 'ai, local, locally, language, i use, available',
      precedes: true,
      answer: (list) => modelsAnswer(list, {}),
    }),
    frame({
      method: 'forge.list',
      commands: ['forge list'],
      examples: ['list the models'],
      nouns: ['=models', 'list, show, which, what, any, i run, we run'],
      also: 'i run, we run, choose, try',
      precedes: true,
      answer: (list) => modelsAnswer(list, {}),
    }),
    frame({
      method: 'forge.list',
      commands: ['forge list'],
      examples: ['where is the model {model} running'],
      nouns: [
        `${STATE_WORDS}, where, loaded, installed, serve, host, which node, which machine, which pi, we have, i have, i use, i chat, i talk, we use`,
      ],
      coversNegation: true,
      also: ABOUT_STATE,
      slots: { model: { type: MODEL, isRequired: true } },
      answer: modelsAnswer,
    }),
    frame({
      method: 'forge.list',
      commands: ['forge list'],
      examples: ['how fast is the model {model}'],
      nouns: [`${SPEED}, ${CONTEXT}`],
      also: 'big, large, long, size, run, answer, respond, generate, support, handle, manage, reach, produce, token, maximum, max',
      slots: { model: { type: MODEL, isRequired: true } },
      answer: specsAnswer,
    }),
    frame({
      method: 'forge.list',
      commands: ['forge list'],
      examples: ['which language model is fastest'],
      nouns: [MODELS, `${SPEED}, ${CONTEXT}`],
      also: 'big, large, long, size, run, answer, respond, generate, support',
      precedes: true,
      answer: (list) => specsAnswer(list, {}),
    }),
    frame({
      method: 'forge.usage',
      commands: ['forge usage'],
      examples: ['[show] [the] token usage [{range}]', 'how many tokens (did (i|we) use|have (i|we) used) [{range}]'],
      nouns: [
        `token, ${MODELS}, ai`,
        'token, usage, used, using, hogging, spent, consumed, consumption, energy, electricity, much power, power usage, power use, requests, prompts, queries, stats, statistics',
      ],
      also: `use, burn, burned, burnt, through, user, per, total, generated, made, sent, served, handled, much, heavily, far, cost, eat, eaten, who, person, people, been,
        asked, amount, daily`,
      precedes: true,
      slots: { range: { type: 'range' }, most: { type: { choices: { most: 'most, biggest, top' } } } },
      input: ({ range }, now) =>
        range === undefined ? {} : { days: Math.min(400, Math.max(1, Math.ceil((now - range.from) / DAY))) },
      answer: usageAnswer,
    }),
    frame({
      method: 'forge.ask',
      commands: ['forge ask'],
      examples: ['ask the model {prompt}'],
      verbs: ASK,
      nouns: [`${MODELS}, ai, assistant`],
      slots: { prompt },
      input: ({ prompt }) => ({ prompt }),
      answer: ({ text }) => ({ text }),
    }),
    frame({
      method: 'forge.ask',
      commands: ['forge ask'],
      examples: ['ask {model} {prompt}'],
      verbs: ASK,
      slots: { model: { type: MODEL, isRequired: true }, prompt: { ...prompt, startsWith: /^(?!(me|us)\b)/i } },
      input: ({ model, prompt }) => ({ model, prompt }),
      answer: ({ text }) => ({ text }),
    }),
    frame({
      method: 'forge.ask',
      commands: ['forge ask'],
      examples: ['have {model} {prompt}'],
      verbs: 'have, get, let, make, use',
      slots: { model: { type: MODEL, isRequired: true }, prompt: { ...prompt, startsWith: TASK } },
      input: ({ model, prompt }) => ({ model, prompt }),
      answer: ({ text }) => ({ text }),
    }),
    frame({
      method: 'forge.ask',
      commands: ['forge ask'],
      examples: ['have the model {prompt}'],
      verbs: 'have, get, let, make, use',
      nouns: [`${MODELS}, ai, assistant`],
      slots: { prompt: { ...prompt, startsWith: TASK } },
      input: ({ prompt }) => ({ prompt }),
      answer: ({ text }) => ({ text }),
    }),
  ],
};
