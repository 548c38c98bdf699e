import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readDockerfile } from './instructions.ts';
import { planBuild } from './plan.ts';
import { BuildRefusal } from './refusal.ts';
import { lastCommandsOf, stepsFor } from './steps.ts';
import { Expander } from './words.ts';

function planOf(dockerfile, { bases = {}, ...given } = {}) {
  const images = new Set();
  const settingsOf = (image) => (images.add(image), bases[image] ?? {});
  const inputs = { args: {}, target: '', architecture: 'arm64', secretIds: ['given'], contextNamed: () => undefined };
  const { files, settings } = planBuild({ ...inputs, ...given, dockerfile, settingsOf });
  const steps = stepsFor(files);
  return { images: [...images], settings, steps, actions: steps.map(({ action }) => action) };
}

function refusalOf(dockerfile, given?) {
  try {
    return planOf(dockerfile, given) && 'accepted';
  } catch (error) {
    if (!(error instanceof BuildRefusal)) throw error;
    return `${error.place}: ${error.message}`;
  }
}

const holds = (property) => fc.assert(property, { seed: 1, numRuns: 300 });

test.each([
  ['# syntax=x\r\nfrom \\\r\n# why\r\n  alpine  \r\n', 'alpine'],
  ['# escape=`\nFROM `\n a\nWORKDIR c:\\\nCOPY --from=b . .', 'a b'],
  ['# run with a=b # c=d\nFROM a', 'a'],
  ['ARG V=3 GIVEN=no\nFROM a:$V-${GIVEN}${X:-.1}${V:+b}-$TARGETARCH', 'a:3-yes.1b-arm64'],
  ['FROM go AS Build\nFROM unused\nFROM scratch\nCOPY --from=build a b', 'go'],
  ['ARG V=1\nFROM a\nARG V=2 W=3\nFROM b:$V$W\nCOPY --from=0 a b', 'b:1 a'],
  ['FROM a\nRUN --mount=from=uv,target=/u mail --from=me', 'a uv'],
  ['FROM a\nCOPY <<"END-1.x" /q\n# kept \\\n\nFROM users\nEND-1.x\nCOPY --from=b . .', 'a b'],
  ['FROM a\nRUN echo "x <<END y"\nCOPY --from=b . .', 'a b'],
  ['FROM a\nRUN cat 3<<END\nFROM users\nEND\nRUN echo \\\\\nCOPY --from=b . .', 'a b'],
  ['FROM a AS one\nONBUILD COPY --from=b . .\nFROM one', 'a b'],
])('%j needs the images %s', (dockerfile, expected) => {
  expect(planOf(dockerfile, { args: { GIVEN: 'yes' } }).images.join(' ')).toBe(expected);
});

test.each([
  ['RUN --network=host x', "more than a container's rights"],
  ['RUN --security=insecure x', "more than a container's rights"],
  ['RUN --device=/dev/sda x', "more than a container's rights"],
  ['RUN --network=$N x', "more than a container's rights"],
  ['RUN --mount=target="/a b" --"network"=host x', "more than a container's rights"],
  ['RUN --mount=type=secret,id=key,required x', 'the secret key is missing'],
  ['RUN --mount=type=secret,id=given,env=A;B x', 'not the name of a variable'],
  ['RUN --mount=type=ssh,required=true x', 'no SSH agent'],
  ['RUN --mount=target=/a,relabel=shared x', 'no field relabel'],
  ['RUN --mount=type=bind x', 'cannot cover /'],
  ['RUN <<EOF\n EOF', 'no line EOF'],
  ['RUN echo \ufffd', 'not UTF-8'],
  ['COPY --chmod=+x a b', 'octal'],
  ['COPY --from=$STAGE a b', 'cannot have variables'],
  ['COPY --from=0 a b', 'depends on itself'],
  ['COPY --from=b --parents a b', 'cannot have --parents'],
  ['ADD git@nas:code.git /', 'Git repository'],
  ['ADD --checksum=sha256:0 file /', 'a single URL'],
  ['ENV A="${B:?set B}"', 'B has no value: set B'],
  ['ENV A="b', 'closing " is missing'],
  ['FROM --platform=linux/amd64 b', 'cannot build for linux/amd64'],
  ['CPOY a b', 'CPOY is not an instruction'],
])('%j is refused with its line', (instruction, cause) => {
  const refusal = refusalOf(`FROM a\n\n${instruction}`);
  expect(refusal).toMatch(/^line 3 of the Dockerfile: /);
  expect(refusal).toContain(cause);
});

test("a base image's ONBUILD instruction has no more rights than the Dockerfile", () => {
  expect(refusalOf('FROM a', { bases: { a: { OnBuild: ['RUN --network=host x'] } } })).toContain("container's rights");
});

test('variables and instructions are limited', () => {
  const doubling = Array.from({ length: 40 }, (_each, index) => `ARG A${index + 1}=$A${index}$A${index}`);
  expect(refusalOf(['ARG A0=aa', ...doubling].join('\n'))).toContain('variables expand to more than');
  expect(refusalOf(`FROM a\n${'USER b\n'.repeat(1_000)}`)).toContain('1000 instructions');
  expect(refusalOf(`FROM a\nENV A=${'a'.repeat(999)}\nENV B=\${A##*a*a*a*b}`)).toContain('too many wildcards');
});

test('a mount without a target covers the working folder', () => {
  expect(planOf('FROM a\nWORKDIR /work\nRUN --mount=from=b x').actions.at(-1).mounts[0].target).toBe('/work');
});

test('the last commands are those of the image, and of each stage that is copied or mounted', () => {
  const stages = ['RUN a\nRUN b\nCOPY x y', 'RUN c', 'RUN --mount=from=1,target=/m d\nRUN e\nCOPY --from=0 / /'];
  const { steps } = planOf(stages.map((stage) => `FROM a\n${stage}`).join('\n'));
  expect(Array.from(lastCommandsOf(steps), ({ action }) => action.command.at(-1))).toEqual(['e', 'c', 'b']);
});

test('a later ARG overrides ENV for commands, but not in the image', () => {
  const { actions, settings } = planOf('FROM a\nARG V=2\nRUN x', { bases: { a: { Env: ['PATH=/bin', 'V=1'] } } });
  expect(actions[0].variables).toEqual({ PATH: '/bin', V: '2' });
  expect(settings.Env).toEqual(['PATH=/bin', 'V=1']);
});

test.each([
  ['<<EOF /a\n\'${B}\' "$B" \\$B \\\\\nEOF', `'pi' "pi" $B \\\n`],
  ["<<-'EOF' /a\n\t\t$B\n\t x\n\tEOF", '$B\n x\n'],
  ['<<a.yaml /\r\n  b\r\na.yaml\r', '  b\r\n'],
])('COPY %j writes %j', (rest, expected) => {
  expect(planOf(`FROM a\nARG B=pi\nCOPY ${rest}\n`).actions[0].documents[0].text).toBe(expected);
});

const awkwardText = fc.string({
  unit: fc.constantFrom(...'a \t\r\\#"\'$<{}`-é'.split(''), '<<A', 'FROM ', '\n'),
  maxLength: 40,
});

test('a quoted here-document keeps every character, and hides no later instruction', async () => {
  await holds(
    fc.property(awkwardText, (text) => {
      const [write, run] = planOf(`FROM a\nCOPY <<"x.y" /\n${text}\nx.y\nRUN last`).actions;
      return write.documents[0].text === `${text}\n` && run.command[2] === 'last';
    }),
  );
});

test('a line may be continued anywhere', async () => {
  const line = 'RUN --network=none --mount=target=/a cat "<<B" <<A';
  const breaks = fc.constantFrom('\\\n', '\\ \r\n', '\\\n\n # note\n');
  const read = (text) => JSON.stringify(readDockerfile(`${text}\n b\nA\n`).instructions);
  const isSame = (at, text) => read(line.slice(0, at) + text + line.slice(at)) === read(line);
  await holds(fc.property(fc.nat(line.length - 1), breaks, isSame));
});

test('any text gives a plan or a refusal', async () => {
  const keywords = fc.constantFrom('RUN', 'COPY', 'ADD', 'ENV', 'ARG', 'FROM', 'EXPOSE', 'HEALTHCHECK', 'ONBUILD', '');
  const lines = fc.array(fc.tuple(keywords, awkwardText), { maxLength: 4 });
  await holds(
    fc.property(lines, (each) => refusalOf(`FROM a\n${each.map((pair) => pair.join(' ')).join('\n')}`) !== ''),
  );
});

test.each([
  ['${V%.*} ${V%%.*} ${V#*.} ${V##*.} ${V/./-} ${V//./-}', 'a.b a b.c c a-b.c a-b-c'],
  ['${E-x}:${E:-x}:${N-x}:${E+x}:${E:+x}:${N:-${V}}', ':x:x:x::a.b.c'],
  [`'$V' "$V \\$ \\n" \\$V $`, '$V a.b.c $ \\n $V $'],
])('%s expands to %s', (word, expected) => {
  expect(new Expander('\\').word(word, new Map(Object.entries({ V: 'a.b.c', E: '' })))).toBe(expected);
});
