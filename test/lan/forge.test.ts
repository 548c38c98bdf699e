/** FORGE with the real llama-server and the official client. The other use cases need a set pace and are in the journey. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { condaProgram, LLAMA_CPP } from '#scripts/toolchain/conda.ts';
import { tinyModel } from '#test/kit/tiny-model.ts';
import { record } from './lab/report.ts';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { installLlamaServer, TINY_MODEL_OPTIONS } from './stage/models.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const SENTENCE = 'The mesh has five healthy nodes.';
const NODES = ['laptop', 'a', 'b', 'nas'];
const llama = condaProgram(LLAMA_CPP, 'llama-server');
const lan = useLan(
  () =>
    NODES.map((name) => ({ name, kind: name === 'nas' ? 'booted' : 'light', programs: { robonet: robonetProgram() } })),
  async () => {
    await found(lan.host('laptop'));
    await adopt(lan.host('laptop'), NODES.slice(1).map(lan.host));
    await waitForMembers(lan.host('laptop'), NODES);
    await lan.host('laptop').writeFile('/root/tiny.gguf', tinyModel(SENTENCE));
  },
);
const sh = async (script) =>
  (await lan.host('laptop').check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 150_000 })).trim();
const eventually = (script) =>
  waitFor(script, { withinMs: 90_000, everyMs: 500, evidence: lan.evidence }, () => sh(script).then(() => true));

async function startLlama(node, alias, port, ...options) {
  const model = lan.host('laptop').path(`/root/${alias === 'embed' ? 'tiny' : alias}.gguf`);
  const words = [
    '-m',
    model,
    '--alias',
    alias,
    '--host',
    '127.0.0.1',
    '--port',
    port,
    '-t',
    '1',
    '--offline',
    '-c',
    '16384',
    '-np',
    '2',
    ...options,
  ];
  lan.host(node).startOnNetwork([llama, ...words], { timeoutMs: 900_000 });
  await eventually(
    `robonet forge add localhost:${port} --on ${node} --name ${alias} --context-size 32768 --speed 1000000`,
  );
  await eventually(`robonet forge list | grep -E '${node} +${alias} +ready'`);
}

/** Runs a function with the official client on the laptop's network, and returns its result. */
async function withClient(use) {
  const { urls, key } = JSON.parse(await sh('robonet forge api --json'));
  const options = JSON.stringify({ baseURL: `${urls[0]}/v1`, apiKey: key, maxRetries: 0 });
  const script = `import OpenAI from 'openai'; console.log(JSON.stringify(await (${use})(new OpenAI(${options}))))`;
  const { stdout, stderr, code } = await lan
    .host('laptop')
    .startOnNetwork([process.execPath, '--input-type=module', '-e', script], { timeoutMs: 120_000 }).ended;
  expect(code, stderr).toBe(0);
  return JSON.parse(stdout);
}

test('FORGE-01 a striker is listed with model, context size and measured speed, and an exaggerated claim is corrected', async () => {
  const beganAt = performance.now();
  await startLlama('a', 'tiny', '8080', '--chat-template', 'chatml');
  record({
    useCase: 'FORGE-01',
    what: 'a striker is listed',
    measuredMs: performance.now() - beganAt,
    promisedMs: 10_000,
  });
  await eventually(`robonet forge list | grep 'claimed 1000000 tokens/s, but measured'`);
  expect(await sh('robonet forge list')).toMatch(
    /a +tiny +ready +tiny +8192 +\d+ +0\/2[^]*claimed a context of 32768 tokens, but has 8192/,
  );
  await eventually('robonet run --needs ai-inference -- uname -n | grep -x a');
  expect(await sh('! robonet forge ask "$(seq 9000)" 2>&1')).toContain('RN-FORGE-003');
});

test('llama-server continues a partial answer with only the rest', async () => {
  const rest = await withClient(async (openai) => {
    const messages = [
      { role: 'user', content: 'Hello' },
      { role: 'assistant', content: 'Well,' },
    ];
    return (await openai.chat.completions.create({ model: 'tiny', messages })).choices[0].message.content;
  });
  expect(rest).toBe(SENTENCE);
});

test("llama-server accepts the schema of a sentence's plan", async () => {
  expect(await sh('! robonet do "who is sweating?" --plan 2>&1')).toMatch(
    /tiny did not help: its (answer is not a plan|plan)/,
  );
});

test('tools, a JSON schema and embeddings work with the official client', async () => {
  await lan
    .host('laptop')
    .writeFile(
      '/root/tools.gguf',
      tinyModel('<tool_call>{"name": "reboot", "arguments": {"node": "attic"}}</tool_call>'),
    );
  await startLlama(
    'a',
    'tools',
    '8081',
    '--chat-template-file',
    join(import.meta.dirname, '../fixtures/tool-calls.jinja'),
  );
  await startLlama('a', 'embed', '8082', '--embeddings', '--pooling', 'mean');
  const { calls, json, vector } = await withClient(async (openai) => {
    const messages = [{ role: 'user', content: 'Hello' }];
    const parameters = { type: 'object', properties: { node: { type: 'string' } }, required: ['node'] };
    const schema = {
      type: 'object',
      properties: { ok: { const: true } },
      required: ['ok'],
      additionalProperties: false,
    };
    const stream = openai.chat.completions.stream({
      model: 'tools',
      messages,
      tools: [{ type: 'function', function: { name: 'reboot', parameters } }],
    });
    const format = { type: 'json_schema', json_schema: { name: 'ok', schema } };
    return {
      calls: (await stream.finalMessage()).tool_calls,
      json: (
        await openai.chat.completions.create({ model: 'tiny', messages, response_format: format, max_tokens: 200 })
      ).choices[0].message.content,
      vector: (await openai.embeddings.create({ model: 'embed', input: 'Hello' })).data[0].embedding,
    };
  });
  expect(calls.map((call) => [call.function.name, JSON.parse(call.function.arguments)])).toEqual([
    ['reboot', { node: 'attic' }],
  ]);
  expect([JSON.parse(json), vector.length]).toEqual([{ ok: true }, 64]);
});

// Not shown: a request in flight when its node stops, and two clients: one client asks one node. `forge.test.ts` shows a broken stream that moves or fails.
test('FORGE-08 an OpenAI client chats and streams, requests spread, and they go on when a node stops', async () => {
  await startLlama('b', 'tiny', '8080', '--chat-template', 'chatml');
  const ask = (openai) =>
    Promise.all(
      Array.from({ length: 40 }, async (_, at) => {
        const request = { model: 'tiny', messages: [{ role: 'user', content: `Hello ${at}` }], stream: at % 2 === 0 };
        const { data, response } = await openai.chat.completions.create(request).withResponse();
        const parts = request.stream
          ? (await Array.fromAsync(data)).map(({ choices }) => choices[0].delta)
          : [data.choices[0].message];
        return `${response.headers.get('x-robonet-node')}: ${parts.map(({ content }) => content ?? '').join('')}`;
      }),
    );
  expect(new Set(await withClient(ask))).toEqual(new Set([`a: ${SENTENCE}`, `b: ${SENTENCE}`]));
  await sh('robonet forge remove tools; robonet forge remove embed');
  await lan.host('a').powerCut();
  expect(new Set(await withClient(ask))).toEqual(new Set([`b: ${SENTENCE}`]));
});

test('forge serve copies a model through the store and runs llama-server as a service', async () => {
  const nas = lan.host('nas');
  const serve = `robonet forge serve /root/tiny.gguf --on nas -- ${TINY_MODEL_OPTIONS}`;
  expect(await sh('! robonet forge serve /etc/passwd --on nas 2>&1')).toContain('not in GGUF format');
  expect(await sh(`! ${serve} 2>&1`)).toContain('robonet node verify nas');
  await sh('robonet node verify nas');
  await eventually('robonet forge serve /root/tiny.gguf --on nas --dry-run');
  expect(await sh(`! ${serve} 2>&1`)).toContain('llama-server is not installed');
  await sh('robonet forge remove tiny-nas');
  installLlamaServer(nas);
  expect(await sh(serve)).toMatch(/nas +tiny-nas +ready +tiny +4096/);
  expect(await sh('robonet forge ask Hello --on nas')).toBe(SENTENCE);
  await sh('robonet forge remove tiny-nas');
  expect(JSON.parse(await sh('robonet service list --json')).services).toEqual([]);
});

test('Sentinel quarantined nobody', () => expectNobodyQuarantined(lan));
