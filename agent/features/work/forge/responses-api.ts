/** OpenAI's Responses API on top of chat. It is stateless, like Ollama's. Pure, apart from the ids. */
import { randomUUID } from 'node:crypto';
import * as z from 'zod';
import type { Answer, ChatEvent } from './contract.ts';
import type { ChatRequest } from './public/messages.ts';

const part = z.union([
  z.object({ type: z.enum(['input_text', 'output_text']), text: z.string() }),
  z.object({ type: z.literal('input_image'), image_url: z.string() }),
]);
const content = z.union([z.string(), z.array(part)]);
const inputItem = z.union(
  [
    z.object({ type: z.literal('message').optional(), role: z.string(), content }),
    z.object({ type: z.literal('function_call'), call_id: z.string(), name: z.string(), arguments: z.string() }),
    z.object({ type: z.literal('function_call_output'), call_id: z.string(), output: content }),
    z.object({ type: z.literal('reasoning') }),
  ],
  { error: 'expected a message with text or images, a function call or its output' },
);
const stateless = z.null({ error: 'responses are not stored; send the whole conversation as input' }).optional();

export const responsesRequest = z.object({
  model: z.string().max(300).optional(),
  input: z.union([z.string(), z.array(inputItem).min(1)]),
  instructions: z.string().nullish(),
  stream: z.boolean().nullish(),
  max_output_tokens: z.int().min(1).nullish(),
  temperature: z.number().nullish(),
  top_p: z.number().nullish(),
  reasoning: z.object({ effort: z.string().nullish() }).nullish(),
  text: z.object({ format: z.looseObject({ type: z.string() }).nullish() }).nullish(),
  tools: z
    .array(z.looseObject({ type: z.literal('function', { error: 'only function tools are supported' }) }))
    .nullish(),
  tool_choice: z.union([z.string(), z.object({ type: z.literal('function'), name: z.string() })]).nullish(),
  previous_response_id: stateless,
  conversation: stateless,
  background: z.literal(false).nullish(),
});
type ResponsesRequest = z.infer<typeof responsesRequest>;

export function chatOf(request: ResponsesRequest): ChatRequest {
  const { model, input, instructions, tools, tool_choice: choice } = request;
  const messages: ChatRequest['messages'] = instructions ? [{ role: 'system', content: instructions }] : [];
  for (const item of typeof input === 'string' ? [{ type: undefined, role: 'user', content: input }] : input) {
    if (item.type === 'function_call') {
      if (messages.at(-1)?.role !== 'assistant') messages.push({ role: 'assistant', content: '' });
      const last = messages.at(-1) as { tool_calls?: object[] };
      last.tool_calls ??= [];
      last.tool_calls.push({
        id: item.call_id,
        type: 'function',
        function: { name: item.name, arguments: item.arguments },
      });
    } else if (item.type === 'function_call_output')
      messages.push({ role: 'tool', tool_call_id: item.call_id, content: chatContent(item.output) });
    else if (item.type !== 'reasoning')
      messages.push({ role: item.role === 'developer' ? 'system' : item.role, content: chatContent(item.content) });
  }
  const { type = 'text', ...schema } = request.text?.format ?? {};
  const options = {
    model,
    max_tokens: request.max_output_tokens,
    temperature: request.temperature,
    top_p: request.top_p,
    reasoning_effort: request.reasoning?.effort,
    response_format: type === 'text' ? undefined : { type, ...(type === 'json_schema' && { json_schema: schema }) },
    tools: tools?.map(({ type: kind, ...definition }) => ({ type: kind, function: definition })),
    tool_choice:
      typeof choice === 'object' && choice !== null ? { type: 'function', function: { name: choice.name } } : choice,
  };
  return { ...Object.fromEntries(Object.entries(options).filter(([, value]) => value != null)), messages };
}

function chatContent(given: z.infer<typeof content>): unknown {
  if (typeof given === 'string') return given;
  if (given.every((each) => 'text' in each)) return given.map(({ text }) => text).join('\n');
  return given.map((each) =>
    'text' in each ? { type: 'text', text: each.text } : { type: 'image_url', image_url: { url: each.image_url } },
  );
}

export interface ResponseEvent {
  readonly type: string;
  readonly [field: string]: unknown;
}

/** Converts the events of a chat into the events of OpenAI's Responses API. The last event holds the whole response. */
export class ResponseWriter {
  readonly #head: object;
  readonly #output: object[] = [];
  #open: { readonly id: string; readonly isReasoning: boolean; text: string } | undefined;
  #sequence = 0;

  constructor({ instructions = null, tools, tool_choice: choice }: ResponsesRequest, createdAt: number) {
    const echoed = { instructions, tools: tools ?? [], tool_choice: choice ?? 'auto', parallel_tool_calls: true };
    this.#head = {
      id: idOf('resp'),
      object: 'response',
      created_at: createdAt,
      error: null,
      incomplete_details: null,
      store: false,
      ...echoed,
    };
  }

  events(event: ChatEvent, model: string): ResponseEvent[] {
    const response = { ...this.#head, model, status: 'in_progress', output: [] };
    const opening =
      this.#sequence > 0 ? [] : ['response.created', 'response.in_progress'].map((type) => ({ type, response }));
    const rest =
      event.kind === 'text'
        ? this.#text(event.text, event.isReasoning)
        : event.kind === 'done'
          ? this.#end(event.answer)
          : [];
    return [...opening, ...rest].map((each) => ({ ...each, sequence_number: this.#sequence++ }));
  }

  whole(answer: Answer): unknown {
    if (answer.reasoning) this.#text(answer.reasoning, true);
    if (answer.text !== '') this.#text(answer.text, false);
    return this.#end(answer).at(-1)?.['response'];
  }

  failure(error: object): ResponseEvent {
    return {
      type: 'response.failed',
      sequence_number: this.#sequence++,
      response: { ...this.#head, status: 'failed', output: this.#output, error },
    };
  }

  #text(delta: string, isReasoning: boolean): ResponseEvent[] {
    const events = this.#open?.isReasoning === isReasoning ? [] : this.#close();
    const isNew = this.#open === undefined;
    this.#open ??= { id: idOf(isReasoning ? 'rs' : 'msg'), isReasoning, text: '' };
    const open = this.#open;
    const { place, item, textPart, partEvent, textEvent } = this.#shape(open);
    if (isNew)
      events.push(
        { type: 'response.output_item.added', output_index: place.output_index, item: item([], 'in_progress') },
        { type: `${partEvent}.added`, ...place, part: textPart },
      );
    open.text += delta;
    return [...events, { type: `${textEvent}.delta`, ...place, delta, logprobs: [] }];
  }

  #close(status = 'completed'): ResponseEvent[] {
    if (this.#open === undefined) return [];
    const { place, item, textPart, partEvent, textEvent } = this.#shape(this.#open);
    this.#open = undefined;
    return [
      { type: `${textEvent}.done`, ...place, text: textPart.text, logprobs: [] },
      { type: `${partEvent}.done`, ...place, part: textPart },
      this.#finished(item([textPart], status)),
    ];
  }

  #end({ toolCalls, finishReason, model, promptTokens, completionTokens }: Answer): ResponseEvent[] {
    const status = finishReason === 'length' ? 'incomplete' : 'completed';
    // A limit cuts off only the last item.
    const events = this.#close(toolCalls.length === 0 ? status : 'completed');
    for (const [index, { id, function: call }] of toolCalls.entries()) {
      const item = {
        id: idOf('fc'),
        type: 'function_call',
        status: index === toolCalls.length - 1 ? status : 'completed',
        call_id: id,
        ...call,
      };
      const place = { item_id: item.id, output_index: this.#output.length };
      events.push(
        {
          type: 'response.output_item.added',
          output_index: place.output_index,
          item: { ...item, status: 'in_progress', arguments: '' },
        },
        { type: 'response.function_call_arguments.delta', ...place, delta: call.arguments },
        { type: 'response.function_call_arguments.done', ...place, ...call },
        this.#finished(item),
      );
    }
    const usage = {
      input_tokens: promptTokens,
      output_tokens: completionTokens,
      total_tokens: promptTokens + completionTokens,
      input_tokens_details: { cached_tokens: 0 },
      output_tokens_details: { reasoning_tokens: 0 },
    };
    const details = status === 'incomplete' ? { reason: 'max_output_tokens' } : null;
    return [
      ...events,
      {
        type: `response.${status}`,
        response: { ...this.#head, model, status, incomplete_details: details, output: this.#output, usage },
      },
    ];
  }

  #finished(item: object): ResponseEvent {
    return { type: 'response.output_item.done', output_index: this.#output.push(item) - 1, item };
  }

  #shape({
    id,
    isReasoning,
    text,
  }: {
    readonly id: string;
    readonly isReasoning: boolean;
    readonly text: string;
  }): TextShape {
    const place = {
      item_id: id,
      output_index: this.#output.length,
      [isReasoning ? 'summary_index' : 'content_index']: 0,
    };
    return isReasoning
      ? {
          place,
          item: (summary) => ({ id, type: 'reasoning', summary }),
          textPart: { type: 'summary_text', text },
          partEvent: 'response.reasoning_summary_part',
          textEvent: 'response.reasoning_summary_text',
        }
      : {
          place,
          item: (parts, status) => ({ id, type: 'message', role: 'assistant', status, content: parts }),
          textPart: { type: 'output_text', text, annotations: [] },
          partEvent: 'response.content_part',
          textEvent: 'response.output_text',
        };
  }
}

/** How reasoning and the answer's text differ in their events. */
interface TextShape {
  readonly place: { readonly output_index: number };
  readonly item: (parts: readonly object[], status: string) => object;
  readonly textPart: { readonly type: string; readonly text: string; readonly annotations?: readonly never[] };
  readonly partEvent: string;
  readonly textEvent: string;
}

const idOf = (kind: string): string => `${kind}_${randomUUID().replaceAll('-', '')}`;
