import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, parseCount } from '#agent/cli/options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { listenOptions } from '#agent/cli/listen-options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type OptionSpec, type VerbSpec } from '#core/node/command-line/verb.ts';
import { parsePort } from '#core/terminal/address.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';
import { ENDPOINT_PORT } from './public/names.ts';

const parseAmount = (text: string): Parsed<number> =>
  /^\d+(?:\.\d+)?$/.test(text) ? parsed(Number(text)) : problem(`'${text}' is not a number`);
const parseTokens = (text: string): Parsed<number> =>
  /^[1-9]\d{0,8}$/.test(text) ? parsed(Number(text)) : problem(`'${text}' is not a number of tokens`);
const on = (text: string): OptionSpec => ({ flags: '--on <node>', text, complete: nodeNames });

const strikerOptions: readonly OptionSpec[] = [
  on('the node (default: this one)'),
  { flags: '--name <name>', text: 'a name for the model server on that node' },
  {
    flags: '--context-size <tokens>',
    text: 'context of one request (default: 4096, unless the server states it)',
    parse: parseTokens,
  },
  {
    flags: '--slots <number>',
    text: 'requests at one time (default: 1, unless the server states it)',
    parse: parseCount,
  },
  { flags: '--watts <number>', text: 'power while it answers, for energy limits and usage', parse: parseAmount },
  dryRunOption,
];
const questionOptions: readonly OptionSpec[] = [
  { flags: '--model <name>', text: "only this model (default: any server's default model)" },
  on('only the model servers of this node'),
  { flags: '--system <text>', text: 'instructions for the model' },
  { flags: '--temperature <number>', text: 'from 0 (repeatable) to 2', parse: parseAmount },
  { flags: '--max-tokens <number>', text: 'stop an answer after so many tokens', parse: parseTokens },
  { flags: '--max-time <duration>', text: 'stop an answer after this time', parse: parseDuration },
  { flags: '--max-energy <watt-hours>', text: 'stop an answer after this much energy', parse: parseAmount },
];
const exits: NonNullable<VerbSpec['exits']> = [
  [EXIT.badInput, 'unknown model, or the prompt is too long'],
  [EXIT.unavailable, 'no striker is available'],
  [EXIT.tryAgain, 'the model is loading, the queue is full, or the daily limit is reached'],
];

const verbs: readonly VerbSpec[] = [
  {
    name: 'add',
    summary: 'register a running OpenAI-compatible server, such as Ollama or llama-server',
    arguments: [{ form: '<url>', text: "the server's URL, as the node reaches it" }],
    options: [
      { flags: '--key-file <file>', text: "the server's API key; - for standard input" },
      {
        flags: '--model <name>',
        text: 'answers when no model is named (default: the newest local one now; later ones do not replace it)',
      },
      { flags: '--embedding-model <name>', text: 'the model that computes embeddings when no model is named' },
      { flags: '--speed <tokens>', text: 'expected tokens a second; a lower measurement is noted', parse: parseAmount },
      ...strikerOptions,
    ],
    examples: [['robonet forge add localhost:11434 --on nas', 'Ollama on the node nas']],
    exits: [[EXIT.unavailable, 'the server does not answer'], agentSilent],
    run: async (invocation, context) => (await import('./striker-command.ts')).add(invocation, context),
  },
  {
    name: 'serve',
    summary: 'store a model file and run llama-server with it as a mesh service',
    description:
      "The node needs llama.cpp's llama-server on its PATH. A file that is already in the store under models/ need not exist here.",
    arguments: [
      { form: '<file>', text: 'a model in GGUF format' },
      { form: '[arguments...]', text: 'after --, further arguments for llama-server', isForeign: true },
    ],
    options: [
      {
        flags: '--port <number>',
        text: 'loopback port of llama-server (default: derived from the name)',
        parse: parsePort,
      },
      ...strikerOptions,
    ],
    examples: [['robonet forge serve qwen3-4b.gguf --on nas', 'wait until it answers']],
    exits: [[EXIT.unavailable, 'llama-server does not start'], [EXIT.badInput, 'not a GGUF file'], agentSilent],
    run: async (invocation, context) => (await import('./serve-command.ts')).serve(invocation, context),
  },
  {
    name: 'list',
    summary: 'list the model servers (strikers) with their models, context size, speed and rank',
    examples: [['robonet forge list', 'of all nodes']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./striker-command.ts')).list(invocation, context),
  },
  {
    name: 'remove',
    summary: 'remove a model server (striker), and stop it if `forge serve` started it',
    arguments: [{ form: '<name>', text: 'from `robonet forge list`' }],
    options: [on('the node, if several have this name'), dryRunOption],
    examples: [['robonet forge remove localhost-11434 --on nas', 'Ollama itself keeps running']],
    exits: [[EXIT.badInput, 'no such striker'], agentSilent],
    run: changeCommand(
      async () => (await import('./public/changes.ts')).removeStriker,
      (invocation) => ({ name: invocation.argument(0) ?? '', on: invocation.text('on') }),
      { document: 'striker' },
    ),
  },
  {
    name: 'ask',
    summary: 'stream an answer from the best model server (striker)',
    arguments: [{ form: '<prompt...>', text: 'the question' }],
    options: [
      { flags: '--file <file>', text: 'append this text to the prompt; - for standard input' },
      { flags: '--private', text: 'only local models, on nodes that are trusted with private prompts' },
      { flags: '--jury <size>', text: 'ask this many model servers, and compare their answers', parse: parseCount },
      ...questionOptions,
    ],
    examples: [
      ['robonet forge ask "Why is the sky blue?"', 'any model'],
      ['robonet forge ask "Summarise this." --file notes.txt --private', 'a private document'],
      ['robonet forge ask "Is 91 prime? Answer yes or no." --jury 3', 'three opinions'],
    ],
    exits: [
      [EXIT.partlyFailed, 'a limit ended the answer, or the jury has no majority'],
      [EXIT.notPermitted, 'no striker may receive a private prompt'],
      ...exits,
    ],
    run: async (invocation, context) => (await import('./ask-command.ts')).ask(invocation, context),
  },
  {
    name: 'batch',
    summary: 'answer one prompt per line, using all model servers, in input order',
    arguments: [{ form: '<file>', text: 'one prompt per line; - for standard input' }],
    options: [
      { flags: '--resume <id>', text: 'keep the finished answers of an interrupted batch' },
      ...questionOptions,
    ],
    examples: [
      ['robonet forge batch reviews.txt --system "Answer positive or negative."', 'one line of output per prompt'],
    ],
    exits: [[EXIT.partlyFailed, 'some prompts failed'], ...exits],
    run: async (invocation, context) => (await import('./ask-command.ts')).batch(invocation, context),
  },
  {
    name: 'usage',
    summary: 'show tokens and energy by user and node',
    options: [
      { flags: '--days <number>', text: 'how many days to show, including today', parse: parseCount, default: 30 },
    ],
    examples: [['robonet forge usage --days 1', 'today']],
    exits: [[EXIT.partlyFailed, 'a node did not answer'], agentSilent],
    run: async (invocation, context) => (await import('./striker-command.ts')).usage(invocation, context),
  },
  {
    name: 'api',
    summary: 'start an OpenAI-compatible endpoint, and print its address and key',
    options: [
      { flags: '--user <name>', text: 'print the key of this user, whose usage is counted separately' },
      { flags: '--off', text: 'stop the endpoint and revoke all its keys' },
      ...listenOptions(ENDPOINT_PORT),
      dryRunOption,
    ],
    examples: [
      ['robonet forge api', 'for programs on this node'],
      ['robonet forge api --listen :7490 --user editor', 'for the LAN, with TLS'],
    ],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./api-command.ts')).api(invocation, context),
  },
  {
    name: 'fetch-model',
    hidden: true,
    summary: 'copy a stored model into the current folder; used by the service of `forge serve`',
    arguments: [
      { form: '<version>', text: 'of the stored file' },
      { form: '<bytes>', text: 'its size' },
    ],
    examples: [['robonet forge fetch-model VERSION BYTES', 'as shown by `robonet service list`']],
    run: async ({ arguments: [version = '', bytes] }) =>
      (await import('./model-files.ts')).fetchModelFile(version, Number(bytes)),
  },
];

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Run work',
    commands: [
      {
        name: 'forge',
        summary: 'serve language models, and use them from any node',
        examples: [['robonet forge list', 'what is available']],
        verbs,
      },
    ],
  },
];
