/** The Compose reader. The input is both the Compose file and the environment file that it may name. */
import { runStep } from '#agent/features/deploy/images/builder/buildah-lines.ts';
import { readDockerfile } from '#agent/features/deploy/images/dockerfile/instructions.ts';
import { planBuild } from '#agent/features/deploy/images/dockerfile/plan.ts';
import { BuildRefusal } from '#agent/features/deploy/images/dockerfile/refusal.ts';
import { stepsFor } from '#agent/features/deploy/images/dockerfile/steps.ts';
import { PathPatterns, PatternError } from '#agent/features/deploy/images/public/path-patterns.ts';
import { Findings } from '#agent/lib/compose/field.ts';
import { loadProject } from '#agent/lib/compose/project.ts';
import type { Host } from '#agent/lib/compose/sources.ts';
import { appOf } from '#agent/features/deploy/services/public/compose/translation/app.ts';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import type { FuzzTarget } from '#scripts/fuzz/target.ts';
import { promise } from '../promises.ts';

const SERVICE = 'services:\n  a:\n    image: a\n';
const SEEDS = [
  `${SERVICE}    ports: ['1-2:3-4/udp']\n    volumes: [./a:/b:ro]\n    command: sh -c 'a b'\n    environment: &e {A: '\${B:-c}', D: 010}\n    labels: *e\n`,
  `${SERVICE}  b: {extends: a, depends_on: [a], mem_limit: 1g, healthcheck: {test: a, interval: 5s}}\n`,
  'export A="a\\n$B" # c\nB=\'b\'\nC\n',
];

const compose: FuzzTarget = {
  name: 'compose',
  promise: 'a Compose file or environment file gives an app, or an error with a line',
  tokens: [
    '${',
    '}',
    '$$',
    ':-',
    '<<: ',
    '!reset ',
    '&e ',
    '*e',
    '\n    ',
    '"',
    '[',
    'services',
    'volumes_from',
    'include',
  ].map(utf8),
  bytesMax: 600,
  msMax: 500,
  seeds: () => SEEDS.map(utf8),
  run: (input) => {
    const text = textOf(input);
    if (text === undefined) return false;
    const accepted = [text, `${SERVICE}    env_file: a.env\n`].map((file) => {
      const host: Host = {
        home: '/',
        read: (path) => ({ kind: 'text', text: path.endsWith('.yaml') ? file : text }),
        readBytes: () => ({ kind: 'bytes', bytes: Buffer.from(text) }),
        kindOf: () => 'missing',
      };
      const findings = new Findings();
      const project = loadProject(
        host,
        { workingDirectory: '/app', files: ['compose.yaml'], environment: {} },
        findings,
      );
      const app = project && appOf(project, host, findings);
      promise(
        (app === undefined) === findings.errors.some(({ line }) => line > 0),
        'neither an app nor an error, or both',
      );
      return app !== undefined;
    });
    return accepted.includes(true);
  },
};

const dockerfile: FuzzTarget = {
  name: 'dockerfile',
  promise: 'any text gives a plan or a refusal, and Buildah gets each command as one RUN without options',
  tokens: ['FROM ', ' AS ', 'ARG ', 'ENV ', 'USER ', 'RUN ', '${', '%%', ':-', '\\\n', ' <<A', ' --from='].map(utf8),
  bytesMax: 600,
  msMax: 500,
  seeds: () => [
    utf8('ARG V=1\nFROM a:${V:-2} AS b\nRUN --mount=from=c,target=/c cat <<A\nx\nA\nFROM b\nCOPY --from=b . .\n'),
    utf8(
      '# escape=`\nFROM a\nENV A="b c" `\n D=${A#*b}\nUSER $D\nWORKDIR x\nEXPOSE 1-3/udp\nRUN ["a"]\nCOPY <<-B /\n\t$A\nB\n',
    ),
  ],
  run: (input) => {
    const text = textOf(input);
    if (text === undefined) return false;
    const inputs = { dockerfile: text, args: {}, target: '', architecture: 'arm64', secretIds: [] };
    try {
      const { files } = planBuild({ ...inputs, contextNamed: () => undefined, settingsOf: () => ({}) });
      for (const { action } of stepsFor(files)) {
        if (action.kind !== 'run') continue;
        const { lines } = runStep(action, []);
        promise(
          lines.every((line) => !/[\r\n]|\\$/.test(line)),
          'each instruction is one line',
        );
        const run = lines.find((line) => line.startsWith('RUN ')) ?? '';
        promise(readDockerfile(run).instructions[0]?.rest === JSON.stringify(action.command), 'the command is whole');
      }
      return true;
    } catch (error) {
      if (error instanceof BuildRefusal) return false;
      throw error;
    }
  },
};

const dockerignore: FuzzTarget = {
  name: 'dockerignore',
  promise: 'any patterns are refused, or ignore all of a folder in which they find no exception',
  tokens: ['**', '*', '/', '\n!', '[', ']', '\\', '..', 'a', 'b'].map(utf8),
  bytesMax: 200,
  msMax: 500,
  seeds: () => [utf8('**.key\n/a\n!a/*/[b-c]?\n')],
  run: (input) => {
    try {
      const rules = new PathPatterns(textOf(input)?.split('\n') ?? []);
      promise(!rules.matches('a') || rules.mayExceptInside('a') || rules.matches('a/b/c'), 'the folder is ignored');
      return true;
    } catch (error) {
      if (error instanceof PatternError) return false;
      throw error;
    }
  },
};

export const composeTargets: readonly FuzzTarget[] = [compose, dockerfile, dockerignore];
