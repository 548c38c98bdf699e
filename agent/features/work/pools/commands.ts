/** The commands of pools, `map`, semaphores and barriers. Their handlers load only when they run. */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, noSuitableNode, parseCount } from '#agent/cli/options.ts';
import { grantOptions } from '#agent/cli/workload-options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { type ArgumentSpec, dryRunOption, type OptionSpec, type VerbSpec } from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';
import { PRIORITIES } from '#mesh/queue/job.ts';
import { JOB_STATES } from './job-states.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';

const parseRetries = (text: string): Parsed<number> =>
  /^\d{1,3}$/.test(text) && Number(text) <= LIMITS.retriesMax
    ? parsed(Number(text))
    : problem(`'${text}' is not a number from 0 to ${String(LIMITS.retriesMax)}`);

const poolArgument: ArgumentSpec = { form: '<pool>', text: 'the name of the pool' };
const jobsArgument: ArgumentSpec = { form: '[job...]', text: 'ids of jobs' };
const commandArgument = (text: string): ArgumentSpec => ({
  form: '<command...>',
  text: `after --, ${text}`,
  isForeign: true,
});
const timeoutOption: OptionSpec = {
  flags: '--timeout <duration>',
  text: 'fail an attempt after this time (default: 1h)',
  parse: parseDuration,
};
const placementOptions: readonly OptionSpec[] = [
  { flags: '--on <node>', text: 'only on this node (repeatable)', repeatable: true, complete: nodeNames },
  {
    flags: '--needs <list>',
    text: 'only on nodes that have this, as with `robonet run` (repeatable)',
    repeatable: true,
  },
  {
    flags: '--file <path>',
    text: "send a small file to the command's folder on each node (repeatable, 32 KiB in all)",
    repeatable: true,
  },
  { flags: '--env <name=value>', text: 'set an environment variable (repeatable)', repeatable: true },
];
const noQuorum = [EXIT.tryAgain, 'too few voters are reachable'] as const;
const unknown = [EXIT.badInput, 'no such pool, job or worker'] as const;
const jobExits: NonNullable<VerbSpec['exits']> = [
  [EXIT.failed, 'every job failed'],
  [EXIT.partlyFailed, 'some jobs failed'],
];

const map: VerbSpec = {
  name: 'map',
  summary: 'run a command for each line of input, spread over the mesh',
  description:
    'The line replaces {} in the arguments, or becomes the last one; no shell reads it. {.}, {/}, {//}, {/.}, {1} and {#} work as in GNU parallel. ' +
    'Output comes in input order, at most 40 KiB for each line. Commands run in the sandbox of `robonet run`, at least once.',
  arguments: [commandArgument('the program and its arguments')],
  options: [
    { flags: '-j, --jobs <number>', text: 'commands at once on each node (default: its cores)', parse: parseCount },
    { flags: '--resume <file>', text: 'record finished items here, and do not run them again' },
    { flags: '--keep-results', text: 'with --resume: also use the results from before --file or --env changed' },
    {
      flags: '--transferfile <path>',
      text: 'send this file with each item, such as {} (repeatable)',
      repeatable: true,
    },
    {
      flags: '--return <path>',
      text: 'bring this file or folder back, such as {.}.png (repeatable)',
      repeatable: true,
    },
    { flags: '--trc <path>', text: 'short for --transferfile {} --return PATH', repeatable: true },
    { flags: '--cleanup', text: "accepted as in GNU parallel; a command's folder is always removed" },
    { flags: '-0, --null', text: 'items end with a zero byte, as from `find -print0`' },
    {
      flags: '--retries <number>',
      text: 'further attempts after a non-zero exit code',
      parse: parseRetries,
      default: 0,
    },
    timeoutOption,
    ...placementOptions,
    dryRunOption,
  ],
  examples: [
    ['seq 1000 1100 | robonet map -- factor {}', 'use every core of the mesh'],
    [
      "find photos -name '*.jpg' | robonet map --transferfile {} --return {.}.png -- convert {} {.}.png",
      'send each file, and bring its result back',
    ],
    [
      'robonet map --resume done.jsonl --file check.sh -- sh check.sh {} < hosts.txt',
      'send a script; repeat it after an interruption',
    ],
  ],
  exits: [...jobExits, noSuitableNode, noQuorum],
  run: async (invocation, context) => (await import('./map-command.ts')).map(invocation, context),
};

const worker: VerbSpec = {
  name: 'worker',
  summary: 'run a program as a worker, which processes the jobs of a pool',
  examples: [['robonet worker start primes -- factor {}', 'work on this computer until Ctrl-C']],
  verbs: [
    {
      name: 'start',
      summary: 'take jobs from a pool',
      description:
        "The command runs once for each job. The job's input replaces {} or becomes the last argument, and standard output is the result. " +
        'With --json-lines it runs once, reads {"id","input"} lines, and writes {"id","output"} or {"id","error"} lines.\n\n' +
        'By default the worker runs here, as you; Ctrl-C or SIGTERM drains it. With --all, --on or --needs the agents run it in their sandbox until `robonet worker stop`.',
      arguments: [poolArgument, commandArgument('the program and its arguments; no shell reads them')],
      options: [
        { flags: '--json-lines', text: 'keep the program running, and exchange jobs as JSON lines' },
        {
          flags: '-j, --concurrency <number>',
          text: 'jobs at once (default: 1; on nodes without --json-lines, their cores)',
          parse: parseCount,
        },
        {
          flags: '--name <label>',
          text: 'shown after the name of the node (default: the process id)',
          conflicts: ['all', 'on', 'needs'],
        },
        { flags: '--all', text: 'on every node, also those that join later', conflicts: ['on'] },
        ...placementOptions,
        dryRunOption,
        ...grantOptions,
      ],
      examples: [
        ['robonet worker start primes --all -- factor {}', 'one worker on every node'],
        ['robonet worker start ocr --json-lines -- python3 -u ocr.py', 'a long-lived worker on this computer'],
      ],
      exits: [[EXIT.badInput, 'the program cannot be started'], noSuitableNode],
      endsOnSignal: true,
      cleanUpMsMax: LIMITS.timeoutMsMax,
      run: async (invocation, context) => (await import('./worker-command.ts')).startWorker(invocation, context),
    },
    {
      name: 'stop',
      summary: 'drain and remove the workers that the agents run',
      arguments: [poolArgument],
      options: [dryRunOption],
      examples: [['robonet worker stop primes', 'running jobs finish; waiting jobs stay']],
      exits: [unknown, agentSilent, noQuorum],
      run: changeCommand(
        async () => (await import('./public/stop-change.ts')).stopWorkers,
        (invocation) => ({ pool: invocation.argument(0) ?? '' }),
        { document: 'workers-stopped' },
      ),
    },
  ],
};

const pool: VerbSpec = {
  name: 'pool',
  summary: 'submit jobs to a queue that survives the loss of a node, and manage them',
  description:
    'A job runs at least once, and exactly one result is recorded. Every member can read inputs and results, so keep secrets out of them.',
  examples: [['robonet pool submit primes 91 --wait', 'run one job and print its result']],
  verbs: [
    {
      name: 'submit',
      summary: 'add jobs to a pool',
      arguments: [
        poolArgument,
        { form: '[input...]', text: 'one job each, at most 16 KiB; if omitted, one for each line of standard input' },
      ],
      options: [
        { flags: '--wait', text: 'print the results in input order; it submits a few thousand jobs ahead' },
        {
          flags: '--id <id>',
          text: 'makes it safe to repeat: the id of a single argument, or else the prefix of ID-1, ID-2, …; an id with other input is refused',
        },
        { flags: '--json-input', text: 'read each input as JSON instead of text' },
        { flags: '--priority <level>', text: 'which jobs go first (default: normal)', choices: PRIORITIES },
        {
          flags: '--retries <number>',
          text: 'further attempts after an error',
          parse: parseRetries,
          default: LIMITS.retriesDefault,
        },
        timeoutOption,
        dryRunOption,
      ],
      examples: [
        ['robonet pool submit primes 91 --wait', 'one job'],
        ['seq 1000 | robonet pool submit primes --id batch1', 'a thousand jobs; repeating it adds none'],
      ],
      exits: [...jobExits, agentSilent, [EXIT.tryAgain, 'too few voters are reachable, or the pools are full']],
      run: async (invocation, context) => (await import('./submit-command.ts')).submit(invocation, context),
    },
    {
      name: 'status',
      summary: 'show pools, their workers and their jobs',
      arguments: [{ form: '[pool]', text: 'only this pool, with its workers' }],
      examples: [['robonet pool status primes', 'speed, share and health of each worker']],
      exits: [unknown, agentSilent, noQuorum],
      run: async (invocation, context) => (await import('./pool-command.ts')).status(invocation, context),
    },
    {
      name: 'jobs',
      summary: 'list jobs with their results and failures',
      arguments: [poolArgument, { ...jobsArgument, text: 'show these in full' }],
      options: [{ flags: '--state <state>', text: 'only jobs in this state', choices: JOB_STATES }],
      examples: [
        ['robonet pool jobs primes --state parked', 'jobs that crashed three times'],
        ['robonet pool jobs primes --json', 'one JSON line for each job'],
      ],
      exits: [unknown, agentSilent, noQuorum],
      run: async (invocation, context) => (await import('./pool-command.ts')).jobs(invocation, context),
    },
    {
      name: 'drain',
      summary: 'let workers finish their jobs and leave',
      arguments: [poolArgument, { form: '[worker]', text: 'a worker or a node; all workers if omitted' }],
      options: [{ flags: '--detach', text: 'do not wait until they have left' }, dryRunOption],
      examples: [['robonet pool drain primes shed', 'the workers on one node']],
      exits: [unknown, agentSilent, noQuorum],
      run: async (invocation, context) => (await import('./pool-command.ts')).drain(invocation, context),
    },
    {
      name: 'retry',
      summary: 'queue failed and parked jobs again',
      arguments: [poolArgument, { ...jobsArgument, text: 'all failed and parked jobs if omitted' }],
      options: [dryRunOption],
      examples: [['robonet pool retry primes', 'after fixing the worker']],
      exits: [unknown, agentSilent, noQuorum],
      run: async (invocation, context) => (await import('./pool-command.ts')).retry(invocation, context),
    },
    {
      name: 'cancel',
      summary: 'discard waiting, running or parked jobs',
      arguments: [poolArgument, jobsArgument],
      options: [{ flags: '--all', text: 'every such job of the pool' }, dryRunOption],
      examples: [['robonet pool cancel primes batch1-7', 'one job']],
      exits: [unknown, agentSilent, noQuorum],
      run: async (invocation, context) => (await import('./pool-command.ts')).cancel(invocation, context),
    },
  ],
};

const semaphore: VerbSpec = {
  name: 'semaphore',
  summary: 'limit how many commands run at once, mesh-wide',
  examples: [['robonet semaphore run uplink --limit 2 -- ./upload.sh', 'at most two uploads at once']],
  verbs: [
    {
      name: 'run',
      summary: 'wait for a slot, and run a command on this computer',
      description:
        'Slots are given in order of arrival. If the slot is lost, the command is killed before another can start. It gets ROBONET_FENCING_TOKEN.',
      arguments: [
        { form: '<name>', text: 'the name of the semaphore' },
        commandArgument('the program and its arguments'),
      ],
      options: [
        { flags: '--limit <number>', text: 'number of slots', parse: parseCount, default: 1 },
        { flags: '--timeout <duration>', text: 'give up if no slot is free after this time', parse: parseDuration },
        dryRunOption,
      ],
      examples: [['robonet semaphore run backup -- ./backup.sh', 'one at a time; exits as the command does']],
      exits: [agentSilent, [EXIT.tryAgain, 'no slot became free, or the slot was lost']],
      run: async (invocation, context) => (await import('./semaphore-command.ts')).runWithSlot(invocation, context),
    },
    {
      name: 'list',
      summary: 'show which commands hold a slot of each semaphore, and which are waiting',
      examples: [['robonet semaphore list', 'all semaphores in use']],
      exits: [agentSilent],
      run: async (invocation, context) => (await import('./semaphore-command.ts')).list(invocation, context),
    },
  ],
};

const barrier: VerbSpec = {
  name: 'barrier',
  summary: 'make programs on several nodes wait for each other',
  examples: [['robonet barrier wait recording 4 && ./record.sh', 'start on four computers together']],
  verbs: [
    {
      name: 'wait',
      summary: 'wait at a barrier until the given number of programs (parties) have reached it',
      description:
        'All parties pass together, or all fail when the first timeout ends. Another party can replace one that dies while waiting.',
      arguments: [
        { form: '<name>', text: 'the name of the barrier; it can be used again' },
        { form: '<parties>', text: 'how many must arrive' },
      ],
      options: [
        {
          flags: '--timeout <duration>',
          text: 'fail all parties after this time',
          parse: parseDuration,
          default: 300_000,
          defaultText: '5m',
        },
        dryRunOption,
      ],
      examples: [['robonet barrier wait recording 4 --timeout 30s', 'exits with 0 once four have arrived']],
      exits: [agentSilent, [EXIT.tryAgain, 'too few parties arrived in time']],
      run: async (invocation, context) => (await import('./barrier-command.ts')).wait(invocation, context),
    },
    {
      name: 'list',
      summary: 'show how many parties wait at each barrier',
      examples: [['robonet barrier list', 'all barriers in use']],
      exits: [agentSilent],
      run: async (invocation, context) => (await import('./barrier-command.ts')).list(invocation, context),
    },
  ],
};

export const commands: readonly CommandGroup[] = [
  { topic: 'Run work', commands: [map, worker, pool, semaphore, barrier] },
];
