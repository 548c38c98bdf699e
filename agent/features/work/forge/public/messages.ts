/** The parts of OpenAI's chat format that routing needs. All other fields pass through unchanged. */
import * as z from 'zod';

export const chatRequest = z.looseObject({
  model: z.string().max(300).optional(),
  messages: z.array(z.looseObject({ role: z.string(), content: z.unknown().optional() })).min(1),
  max_tokens: z.int().min(1).nullish(),
  max_completion_tokens: z.int().min(1).nullish(),
  response_format: z.looseObject({ type: z.string() }).nullish(),
  n: z.literal(1, { error: 'only n = 1 is supported' }).nullish(),
});
export type ChatRequest = z.infer<typeof chatRequest>;

/**
 * The field that marks a chat request as a `/v1/completions` request, and holds its suffix. The messages of such a
 * chat, joined, are the prompt.
 */
export const COMPLETION = 'robonet_completion';

export const completionRequest = chatRequest.omit({ messages: true }).extend({
  prompt: z.union([z.string(), z.tuple([z.string()])], { error: 'expected one prompt as text' }),
  suffix: z.string().nullish(),
  echo: z.literal(false).nullish(),
});

/** Returns a value's size in bytes as JSON, without images and audio, which are not tokenised as text. */
export function textLength(value: unknown): number {
  return Buffer.byteLength(
    JSON.stringify(value, (key, each: unknown) => (key === 'image_url' || key === 'input_audio' ? undefined : each)),
  );
}

export const embeddingRequest = z.looseObject({
  model: z.string().max(300).optional(),
  input: z.union([z.string(), z.array(z.unknown()).min(1)]),
});
export type EmbeddingRequest = z.infer<typeof embeddingRequest>;

const toolCallPart = z.object({
  index: z.int().optional(),
  id: z.string().nullish(),
  function: z.object({ name: z.string().nullish(), arguments: z.string().nullish() }).optional(),
});
export type ToolCallPart = z.infer<typeof toolCallPart>;
const delta = z.object({
  content: z.string().nullish(),
  reasoning_content: z.string().nullish(),
  reasoning: z.string().nullish(),
  tool_calls: z.array(toolCallPart).nullish(),
});
const tokenCounts = z.object({ prompt_tokens: z.int().min(0), completion_tokens: z.int().min(0).default(0) });

/** The schema of a model server's reply to a chat: one event of a stream, or a whole response. */
export const serverChunk = z.object({
  choices: z
    .array(
      z.object({
        delta: delta.optional(),
        message: delta.optional(),
        text: z.string().nullish(),
        finish_reason: z.string().nullish(),
      }),
    )
    .default([]),
  usage: tokenCounts.nullish(),
  error: z.unknown().optional(),
});

export const embeddingResponse = z.looseObject({
  data: z.array(z.unknown()),
  usage: z.looseObject({ prompt_tokens: z.int().min(0) }).optional(),
});
export type EmbeddingResponse = z.infer<typeof embeddingResponse>;

export const toolCall = z.object({
  id: z.string(),
  type: z.literal('function'),
  function: z.object({ name: z.string(), arguments: z.string() }),
});
export type ToolCall = z.infer<typeof toolCall>;

/**
 * One part of a model server's answer: a piece of text, or the end. Tool calls come whole and only at the end, so that
 * a failover cannot repeat a call.
 */
export const answerPart = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('text'), text: z.string(), isReasoning: z.boolean() }),
  z.object({
    kind: z.literal('end'),
    finishReason: z.string(),
    toolCalls: z.array(toolCall),
    usage: tokenCounts.nullable(),
  }),
]);
export type AnswerPart = z.infer<typeof answerPart>;
