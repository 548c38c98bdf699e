import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, onTestFinished, test } from 'vitest';
import { streamChat } from './server-client.ts';

const OSLO = '{"city":"Oslo"}';
const LIMA = '{"city":"Lima"}';
const part = (index, id, name, text) => ({ index, id, function: { name, arguments: text } });

async function endOf(parts, finishReason) {
  const choices = [
    ...parts.map((each) => ({ delta: { tool_calls: [each] } })),
    { delta: {}, finish_reason: finishReason },
  ];
  const body = choices.map((choice) => `data: ${JSON.stringify({ choices: [choice] })}\n\n`).join('');
  const server = createServer((_, response) =>
    response.writeHead(200, { 'content-type': 'text/event-stream' }).end(body),
  ).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return (
    await Array.fromAsync(
      streamChat({ url: `http://127.0.0.1:${server.address().port}/v1` }, {}, new AbortController().signal),
    )
  ).at(-1);
}

test.each([
  ['interleaved parts', [part(0, 'a', 'weather', ''), part(1, 'b', 'weather', LIMA), part(0, null, null, OSLO)]],
  ['the index 0 for both', [part(0, 'a', 'weather', OSLO), part(0, 'b', 'weather', ''), part(0, null, null, LIMA)]],
  ['no index and no id', [part(undefined, null, 'weather', OSLO), part(undefined, null, 'weather', LIMA)]],
  [
    'the name in every part',
    [
      part(0, 'a', 'weather', '{"city":'),
      part(0, 'a', 'weather', '"Oslo"}'),
      part(0, 'a', 'weather', ''),
      part(1, 'b', 'weather', LIMA),
    ],
  ],
])('two tool calls stay apart with %s', async (_, parts) => {
  const { toolCalls, finishReason } = await endOf(parts, 'stop');
  expect(toolCalls.map((call) => call.function)).toEqual(
    [OSLO, LIMA].map((text) => ({ name: 'weather', arguments: text })),
  );
  expect(toolCalls[0].id).not.toBe(toolCalls[1].id);
  expect(finishReason).toBe('tool_calls');
});

test('a tool call that a limit cut short keeps that finish reason', async () => {
  expect((await endOf([part(0, 'a', 'weather', '{"ci')], 'length')).finishReason).toBe('length');
});
