/** A seeded Compose project whose services are built from generated Dockerfiles, and a sequence of edits to it. */
import { stringify } from 'yaml';
import * as fc from 'fast-check';
import { FROM_STAGE, PIECES } from './instructions.ts';

export const SERVICES = ['one', 'two', 'three', 'four'];
export const SECRET = 'made-up-secret-7f3a';
export const BASE = 'localhost/parity-base:1';

const PIECES_PER_STAGE = 4;
const IGNORE_RULES = [
  '**.key',
  '*.log',
  '**/*.log',
  'src/lib',
  '!src/lib/util.py',
  '/docs/',
  'docs/**',
  '!docs/k*',
  'src/**/deep',
  '*/*.key',
  '!top.key',
  'd[a-p]cs/?raft',
];

/** What the edits change. */
interface State {
  readonly page: string;
  readonly main: string;
  readonly word: string;
  readonly given: string;
  readonly mode: string;
  readonly link: string;
  readonly hasExtraFile: boolean;
  readonly ignored: readonly string[];
  readonly noCache: boolean;
}

/** Files that no edit changes. */
export const SET_UP = `mkdir -p app/src/lib/deep app/src/empty app/docs app/bundle/in base extra; cd app
for file in top.key run.log 'with space.txt' 'src/[id].js' src/.hidden src/site.key src/a.log src/lib/util.py \\
  src/lib/other.py src/lib/deep/file docs/keep docs/draft bundle/in/file src/${'long-name-'.repeat(12)}ü; do echo "$file" >"$file"; done
chmod 4750 src/.hidden; chmod 700 src/empty; ln -s src/lib to-lib; ln -s ../page src/up; ln -s /nowhere docs/dangling
tar -czf bundle.tar.gz --owner=9 --group=9 --mtime=@0 --sort=name -C bundle in; echo plain | gzip -n >plain.gz
cd ..; echo ${SECRET} >token; echo VARIABLE=${SECRET}-2 >.env`;

const BASE_DOCKERFILE = `FROM localhost/tiny:1
COPY <<EOF /etc/passwd
root:x:0:0::/root:/bin/sh
app:x:1000:1001::/home/app:/bin/sh
EOF
COPY <<EOF /etc/group
root:x:0:
app:x:1001:
staff:x:50:app
EOF
RUN mkdir -p -m 777 /w /home /run/lock /real && echo real >/real/file && ln -s real /to-folder && ln -s /real/file /to-file
COPY version /version
ARG ONLY_HERE=1
ENV INHERITED=base
ONBUILD COPY page /triggered
`;

/** Returns one shell script for each state of the project. It writes only the files that differ from the state before. */
export async function scriptsOf(seed: number, edits: number): Promise<readonly string[]> {
  let draws = 0;
  const draw = async <Value>(arbitrary: fc.Arbitrary<Value>): Promise<Value> =>
    (await fc.sample(fc.noBias(arbitrary), { seed: seed * 1_000 + draws++, numRuns: 1 }))[0] as Value;
  const shuffled = <Value>(values: readonly Value[]): Promise<Value[]> =>
    draw(fc.shuffledSubarray([...values], { minLength: values.length }));
  const rules = async (): Promise<readonly string[]> => [
    ...(await draw(fc.shuffledSubarray(IGNORE_RULES))),
    '!src/lib/util.py',
  ];
  const pieces = await shuffled(PIECES);
  const fromStage = await shuffled(FROM_STAGE);
  const outlines = await Array.fromAsync(SERVICES, async () => ({
    tools: pieces.splice(0, PIECES_PER_STAGE),
    last: await shuffled([...pieces.splice(0, PIECES_PER_STAGE), ...fromStage.splice(0, 2)]),
    base: await draw(fc.constantFrom('$BASE', 'tools')),
    lineEnd: await draw(fc.constantFrom('\n', '\n', '\r\n')),
  }));
  const dockerfileOf = ({ tools, last, base, lineEnd }: (typeof outlines)[number], word: string): string => {
    const textOf = (stage: typeof tools, prefix: string): readonly string[] =>
      stage.map((piece, index) => piece({ id: prefix + index, out: `/out/${prefix}${index}`, word }));
    const parts = [
      `ARG BASE=${BASE} GLOBAL=${word}`,
      'FROM localhost/missing:1 AS unused\nARG BASE=localhost/missing:2',
      'FROM ${BASE} AS Tools\nCOPY src /tool',
      ...textOf(tools, 't'),
      `FROM ${base}`,
      ...textOf(last, 'l'),
    ];
    // A carriage return would become part of a here-document, and of the commands in it.
    return parts.map((part) => `${part}\n`.replaceAll('\n', part.includes('<<') ? '\n' : lineEnd)).join('');
  };
  const filesOf = (state: State): Record<string, string> => ({
    'compose.yaml': composeFileOf(state),
    'base/Dockerfile': BASE_DOCKERFILE,
    'base/version': state.mode,
    'extra/note': state.main,
    'app/page': state.page,
    'app/src/main.py': state.main,
    'app/.dockerignore': state.ignored.join('\n'),
    ...Object.fromEntries(
      outlines.map((outline, index) => [`app/${SERVICES[index]}`, dockerfileOf(outline, state.word)]),
    ),
  });

  const first = { page: 'p0', main: 'm0', word: 'w0', given: 'g0', mode: '644', link: 'page' };
  const states: State[] = [{ ...first, hasExtraFile: false, ignored: await rules(), noCache: false }];
  for (let count = 1; count <= edits; count += 1) {
    const last = states.at(-1) as State;
    const changes: Partial<State>[] = [
      { page: `p${count}` },
      { main: `m${count}` },
      { word: `w${count}` },
      { given: `g${count} "$x"` },
      { mode: last.mode === '644' ? '755' : '644' },
      { link: last.link === 'page' ? 'src/main.py' : 'page' },
      { hasExtraFile: !last.hasExtraFile },
      { ignored: await rules() },
      { noCache: true },
    ];
    // Returning to the state before the last undoes an edit, and doing so again redoes it.
    const returns = count > 1 && (await draw(fc.boolean()));
    const edited = Object.assign({ ...last, noCache: false }, ...(await shuffled(changes)).slice(0, 2)) as State;
    states.push(returns ? { ...(states.at(-2) as State), noCache: false } : edited);
  }
  return states.map((state, index) => {
    const before = states[index - 1];
    const earlier = before === undefined ? {} : filesOf(before);
    const writes = Object.entries(filesOf(state))
      .filter(([path, text]) => earlier[path] !== text)
      .map(([path, text]) => `echo ${Buffer.from(text).toString('base64')} | base64 -d >${path}`);
    return [
      ...writes,
      `chmod ${state.mode} app/src/main.py; ln -sfn ${state.link} app/to-page`,
      state.hasExtraFile ? 'echo extra | tee app/optional >app/src/added.py' : 'rm -f app/optional app/src/added.py',
    ].join('\n');
  });
}

function composeFileOf({ given, noCache }: State): string {
  const idle = {
    entrypoint: ['sleep', '9999'],
    network_mode: 'none',
    stop_signal: 'SIGKILL',
    healthcheck: { disable: true },
  };
  const buildOf = (dockerfile: string): object => ({
    context: 'app',
    dockerfile,
    no_cache: noCache,
    args: { GIVEN: given.replaceAll('$', '$$$$'), UNDECLARED: 'x', http_proxy: 'http://proxy.invalid' },
    additional_contexts: { extra: 'extra', renamed: 'docker-image://localhost/tiny:1' },
    secrets: ['token', 'variable'],
  });
  const services = SERVICES.map((name) => [name, { ...idle, build: buildOf(name), depends_on: ['zbase'] }] as const);
  return stringify(
    {
      services: { ...Object.fromEntries(services), zbase: { ...idle, image: BASE, build: 'base' } },
      secrets: { token: { file: 'token' }, variable: { environment: 'VARIABLE' } },
    },
    { aliasDuplicateObjects: false },
  );
}
