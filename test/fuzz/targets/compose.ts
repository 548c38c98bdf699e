/** The Compose reader. The input is both the Compose file and the environment file that it may name. */
import { mapImages, privilegedFlagOf } from '#agent/features/deploy/images/dockerfile.ts';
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
  promise: 'any text is searched for images, and a privileged first instruction is found whatever follows',
  tokens: ['FROM ', ' AS ', 'ARG ', '${', '\\\n', ' <<A', ' --from='].map(utf8),
  bytesMax: 600,
  msMax: 500,
  seeds: () => [utf8('ARG V=1\nFROM a:${V:-2} AS b\nRUN --mount=from=c cat <<A\nx\nA\nCOPY --from=b . .\n')],
  run: (input) => {
    const text = textOf(input);
    if (text === undefined) return false;
    const mapped = mapImages(`RUN --network=host ${text}`, {}, () => 'image');
    promise(privilegedFlagOf(mapped) === '--network=host', 'the option is found');
    return true;
  },
};

export const composeTargets: readonly FuzzTarget[] = [compose, dockerfile];
