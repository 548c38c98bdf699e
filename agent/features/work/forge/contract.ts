import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { dependantsMethod } from '#agent/platform/authority/dependants.ts';
import { endpointStatusSchema, listenSchema } from '#agent/platform/http/settings.ts';
import { nodeReference, nothing } from '#agent/platform/contract/inputs.ts';
import { count, modelReport } from './public/model-report.ts';
import { errors } from './public/errors.ts';
import { FORGE_LIMITS as LIMITS } from './public/limits.ts';
import { answerPart, chatRequest, embeddingRequest, embeddingResponse, toolCall } from './public/messages.ts';

export const strikerName = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]{0,31}$/, { error: 'expected at most 32 lowercase letters, digits and dashes' });
const userName = z.string().regex(/^[\w.@-]{1,64}$/, { error: 'expected at most 64 letters, digits and . _ @ -' });

export const strikerConfig = z.object({
  name: strikerName,
  url: z.url({ protocol: /^https?$/, error: 'expected a URL such as http://localhost:11434' }).max(300),
  key: z
    .string()
    .regex(/^[!-~]{1,1000}$/, { error: 'expected a key without spaces' })
    .optional(),
  contextTokens: count.optional(),
  tokensPerSecond: z.number().positive().optional(),
  slots: count.max(256).optional(),
  watts: z.number().positive().optional(),
  /** The models that answer when none is named. Recorded at the first probe, so that a new model does not replace them. */
  defaults: z.object({ chat: z.string().max(300).optional(), embedding: z.string().max(300).optional() }).optional(),
  /** The stored model file of a server that `forge serve` started. */
  file: z.object({ name: z.string(), version: z.string(), size: z.int() }).optional(),
});
export type StrikerConfig = Readonly<z.infer<typeof strikerConfig>>;

export const strikerReport = z.object({
  name: strikerName,
  state: z.enum(['ready', 'loading', 'down']),
  isLlamaCpp: z.boolean().describe('such a server can continue a partial answer, and refuses an overlong prompt'),
  isOllama: z.boolean().optional().describe('its node refuses an overlong prompt'),
  models: z.array(modelReport).max(LIMITS.modelsMax),
  slots: count,
  load: z.int().min(0).describe('running and waiting requests'),
  watts: z.number().nullable(),
  service: z.string().nullable().describe('the mesh service, if `forge serve` started it'),
  notes: z.array(z.string()),
});
export type StrikerReport = z.infer<typeof strikerReport>;

export const strikerView = strikerReport.extend({
  node: z.string(),
  aid: z.string(),
  rank: z.number().describe('0 to 1; falls when juries outvote it'),
  trust: z.number(),
  receivesPrivate: z.boolean(),
});
export type StrikerView = z.infer<typeof strikerView>;
export const strikerList = z.object({ strikers: z.array(strikerView), unreachable: z.array(z.string()) });
export type StrikerList = z.infer<typeof strikerList>;

export const requestOptions = z.object({
  on: nodeReference.optional(),
  private: z.boolean().optional(),
  maxMs: z
    .number()
    .positive()
    .max(LIMITS.firstTokenMsMax * 144)
    .optional(),
  maxJoules: z.number().positive().optional(),
  /** The user to whom usage is recorded. Ignored for a remote operator, whose own name is used. */
  user: userName.optional(),
});
export type RequestOptions = Readonly<z.infer<typeof requestOptions>>;

export const question = z.object({
  prompt: z.string().min(1),
  system: z.string().optional(),
  model: z.string().max(300).optional(),
  maxTokens: count.optional(),
  temperature: z.number().min(0).max(2).optional(),
  ...requestOptions.shape,
});
export type Question = Readonly<z.infer<typeof question>>;

export const answer = z.object({
  text: z.string(),
  reasoning: z.string().optional(),
  toolCalls: z.array(toolCall).describe('proposals; roboNet never runs them'),
  finishReason: z.string().describe('`stop`, `tool_calls`, or the limit that ended it: `length`, `time` or `energy`'),
  node: z.string(),
  striker: z.string(),
  model: z.string(),
  promptTokens: z.int(),
  completionTokens: z.int(),
  joules: z.number().describe('0 for a striker without --watts'),
  failovers: z.int(),
});
export type Answer = z.infer<typeof answer>;

const chatEvent = z.union([
  z.strictObject({ kind: z.literal('waiting'), reason: z.string() }),
  z.strictObject({
    kind: z.literal('start'),
    node: z.string(),
    model: z.string(),
    canContinue: z.boolean().optional().describe('a failover can usually keep the text so far'),
  }),
  z.strictObject({ kind: z.literal('text'), text: z.string(), isReasoning: z.boolean() }),
  z.strictObject({
    kind: z.literal('failover'),
    why: z.string().describe('why the request moved to another striker'),
    restarts: z.boolean().describe('the caller must discard the text so far'),
  }),
  z.strictObject({ kind: z.literal('done'), answer }),
]);
export type ChatEvent = z.infer<typeof chatEvent>;

export const verdict = z.object({
  text: z.string().nullable().describe("the majority's answer; null without a majority"),
  jurors: z.array(
    z.object({
      node: z.string(),
      striker: z.string(),
      text: z.string().nullable(),
      agrees: z.boolean(),
      error: z.string().nullable(),
    }),
  ),
});
export type Verdict = z.infer<typeof verdict>;

export const batchItem = z.object({ index: z.int(), answer: answer.nullable(), error: z.string().nullable() });
export type BatchItem = z.infer<typeof batchItem>;

const usageRow = z.object({
  user: z.string(),
  node: z.string(),
  requests: z.int(),
  promptTokens: z.int(),
  completionTokens: z.int(),
  joules: z.number(),
});
export type UsageRow = z.infer<typeof usageRow>;
export const usageReport = z.object({ rows: z.array(usageRow), unreachable: z.array(z.string()) });
export type UsageReport = z.infer<typeof usageReport>;
export const endpointView = endpointStatusSchema.extend({ key: z.string().nullable() });

const days = z.int().min(1).max(400).default(30);
const progress = z.object({
  kind: z.literal('progress'),
  ahead: z.int().nullable().describe('null once the request has a slot'),
});
const workerEvent = z.union([
  answerPart,
  progress,
  z.object({ kind: z.literal('receiving') }),
  z.object({ kind: z.literal('embeddings'), response: embeddingResponse }),
]);
export type WorkerEvent = z.infer<typeof workerEvent>;
/**
 * The striker that a request is for. `expectsLocal` means that the model was local when it was chosen, so the striker
 * must refuse the request if the model has become remote.
 */
const target = z.object({
  striker: strikerName,
  isPrivate: z.boolean().optional(),
  expectsLocal: z.boolean().optional(),
});
export const work = z.union([target.extend({ chat: chatRequest }), target.extend({ embed: embeddingRequest })]);
export type Work = z.infer<typeof work>;

export const contract = {
  api: {
    'forge.dependants': dependantsMethod,
    'forge.list': {
      summary: 'The strikers of all nodes.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: strikerList,
    },
    // Adding and removing are protected, because a server receives the private prompts that its node is trusted with,
    // and no undo restores a removed server's key.
    'forge.add': {
      summary: 'Probe a model server and register it on a node.',
      role: 'admin',
      risk: 'write',
      touches: { node: 'node', action: 'change the model servers' },
      safeguard: 'own-node',
      timeline: 'add a model server',
      input: z.strictObject({
        node: nodeReference.optional(),
        config: strikerConfig,
        dryRun: z.boolean().default(false),
      }),
      output: strikerView,
    },
    'forge.remove': {
      summary: 'Remove a striker. A server that `forge serve` started is stopped.',
      role: 'admin',
      risk: 'write',
      touches: { node: 'node', action: 'change the model servers' },
      safeguard: 'own-node',
      timeline: 'remove the model server {name}',
      input: z.strictObject({ node: nodeReference, name: strikerName, dryRun: z.boolean().optional() }),
      output: z.null(),
    },
    'forge.ask': {
      summary: 'Ask a language model and return its whole answer.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'prompt language models',
      isFrequent: true,
      input: question.strict(),
      output: answer,
    },
    'forge.chat': {
      summary: "Stream the answer to a request in OpenAI's chat format.",
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'prompt language models',
      isFrequent: true,
      input: z.strictObject({ request: chatRequest, ...requestOptions.shape }),
      output: chatEvent,
      streams: 'items',
    },
    'forge.jury': {
      summary: 'Ask several strikers the same question and compare their answers.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'prompt language models',
      isFrequent: true,
      input: z.strictObject({ ...question.shape, size: z.int().min(2).max(9) }),
      output: verdict,
    },
    'forge.batch': {
      summary:
        'Answer prompts on a worker pool, in input order. The body has one JSON string per line. The same id resumes a batch.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'prompt language models',
      isFrequent: true,
      upload: true,
      input: z.strictObject({
        id: z.string().regex(/^[0-9a-f]{8}$/),
        ...question.omit({ prompt: true, private: true }).shape,
      }),
      output: batchItem,
      streams: 'items',
    },
    'forge.usage': {
      summary: 'Tokens and energy by user and node.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ days }),
      output: usageReport,
    },
    'forge.endpoint': {
      summary: "Show, start or stop this node's OpenAI-compatible endpoint, with the key of a user.",
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      reveals: { what: 'a key of the OpenAI-compatible endpoint', field: 'key' },
      safeguard: 'own-node',
      timeline: 'show or change the endpoint for language models',
      input: z.strictObject({
        listen: listenSchema.nullable().optional(),
        user: userName.optional(),
        dryRun: z.boolean().default(false).describe('only show the endpoint as it is, without a key'),
      }),
      output: endpointView,
    },
  },
  rpc: {
    'forge.describe': {
      summary: 'The strikers of this node.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: z.array(strikerReport),
    },
    'forge.register': {
      summary: 'Probe a server and register it here.',
      access: 'work',
      touches: { ownNode: 'change the model servers' },
      input: z.object({ config: strikerConfig, dryRun: z.boolean() }),
      output: strikerReport,
    },
    'forge.unregister': {
      summary: 'Remove a striker here.',
      access: 'work',
      touches: { ownNode: 'change the model servers' },
      input: z.object({ name: strikerName }),
      output: strikerReport,
    },
    'forge.used': {
      summary: 'Usage of the requests made at this node.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({ days }),
      output: z.array(usageRow),
    },
  },
  streams: {
    'forge.work': {
      summary: 'Run one request on a striker of this node.',
      access: 'work',
      touches: 'unprotected',
      input: work,
      output: workerEvent,
    },
    'forge.work-large': {
      summary: 'The same for a request that is uploaded as JSON.',
      access: 'work',
      touches: 'unprotected',
      input: z.object({}),
      upload: 'bytes',
      output: workerEvent,
    },
  },
  settings: z.object({
    daily_tokens: z
      .record(userName, z.int().min(0))
      .default({})
      .describe('tokens that a user may use in a day: USER: NUMBER pairs; `default` applies to the others'),
  }),
  errors,
  events: { STRIKER_DOWN: 'a model server that is registered on this node does not answer' },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    forge: typeof contract;
  }
}
