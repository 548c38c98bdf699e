/** Declares the tests that follow guides from beginning to end, each on a mesh of its own. */
import { afterAll, describe, test } from 'vitest';
import { Lab } from '../lab/lab.ts';
import { expectNobodyQuarantined } from '../stage/sentinel.ts';
import { addBlankMachines, blankMachine, DefaultMesh } from './default-mesh.ts';
import { blocksIn, type Example, examplesIn, readGuide } from './examples.ts';
import { Reader, type Seat, type Typed } from './reader.ts';
import { reasonNotToRun, type Scene, type Treatment, treatmentOf } from './scene.ts';
import { scenes } from './scenes.ts';

const GUIDE_MS = 1_800_000;
const SEAT_TITLES = {
  laptop: "work from the admin's laptop",
  node: 'work or ask for approval on a node without a key',
};

/** The guides' names for nodes. */
const NODE_NAMES = {
  'attic-pi': 'attic',
  'pi-attic': 'attic',
  'door-pi': 'attic',
  '--on pi': '--on attic',
  '--node pi': '--node attic',
  'shed-pi': 'shed',
  nas: 'shed',
};

export function followGuides(names: readonly string[], seats: readonly Seat[] = ['laptop', 'node']): void {
  const mesh = new DefaultMesh();
  afterAll(() => mesh.remove());
  for (const name of names.filter((each) => examplesIn(readGuide(each)).length > 0))
    describe(`the examples of ${name}.md`, () => {
      for (const seat of seats.filter((each) => scenes[name]?.seats?.includes(each) ?? true))
        test.concurrent(SEAT_TITLES[seat], { timeout: GUIDE_MS }, () => follow(name, seat, mesh));
    });
}

async function follow(name: string, seat: Seat, mesh: DefaultMesh): Promise<void> {
  const scene = scenes[name] ?? {};
  const page = readGuide(name);
  const lab = await Lab.up();
  const reader = new Reader(lab, seat, name);
  const failures: string[] = [];
  try {
    await (scene.createsMesh === true && seat === 'laptop' ? addBlankMachines(lab) : mesh.copyInto(lab));
    reader.note('the machines are up');
    await lab.addHosts(((await scene.hosts?.()) ?? []).map((options) => blankMachine(reader.host('laptop'), options)));
    for (const [path, content] of Object.entries(scene.files ?? {}))
      await reader.write(
        path,
        typeof content === 'string' ? content : await filledIn(blockOf(page, content), scene, reader),
      );
    await scene.prepare?.(reader);
    for (const example of examplesIn(page)) {
      const failure = await tryExample(example, scene, reader).catch(
        (error: Error) => `its set-up failed: ${error.message}`,
      );
      if (failure === undefined) continue;
      failures.push(`docs/guides/${name}.md:${example.line}: ${example.text}\n${failure}`);
      reader.note(`FAILED: ${failure.split('\n')[0]}`);
    }
    if (failures.length > 0)
      throw new Error(`\n${failures.join('\n\n')}\n\nThe transcript is dist/guides/${name}.${seat}.log.\n`);
    await expectNobodyQuarantined({ lab });
  } catch (error) {
    reader.note(`The hosts' logs:\n${await lab.evidence()}`);
    throw error;
  } finally {
    await reader.cleanUp.disposeAsync();
    await lab.down();
  }
}

function blockOf(page: string, pattern: RegExp): string {
  const block = blocksIn(page).find(({ text }) => pattern.test(text));
  if (block === undefined) throw new Error(`the guide has no block that matches ${pattern}`);
  return block.text;
}

/** Replaces whole words, and prefers the longest placeholder. */
async function filledIn(text: string, scene: Scene, reader: Reader): Promise<string> {
  const values = { ...NODE_NAMES, ...scene.placeholders };
  const alternatives = Object.keys(values).sort((a, b) => b.length - a.length);
  const parts = text.split(
    new RegExp(`(?<![\\w-])(${alternatives.map((each) => RegExp.escape(each)).join('|')})(?![\\w-])`),
  );
  for (let index = 1; index < parts.length; index += 2) {
    const value = values[parts[index]!];
    parts[index] = typeof value === 'string' ? value : await value(reader);
  }
  return parts.join('');
}

/** Returns what went wrong, if anything. */
async function tryExample(example: Example, scene: Scene, reader: Reader): Promise<string | undefined> {
  const treatment = treatmentOf(scene, example);
  if (reasonNotToRun(treatment) !== undefined) return undefined;
  const isForBlankMachines = scene.createsMesh === true && treatment.on === 'laptop';
  if (isForBlankMachines && reader.seat === 'node') return undefined;

  await treatment.before?.(reader);
  const command = await filledIn(example.text, scene, reader);
  const isPromptAHost = example.prompt !== 'laptop' && reader.lab.hosts.some(({ name }) => name === example.prompt);
  const typing = isPromptAHost ? { on: example.prompt, ...treatment } : treatment;
  const failure = faultOf(await reader.type(command, typing), treatment);
  if (failure === undefined) await treatment.after?.(reader);
  return failure;
}

function faultOf({ code, output }: Typed, { exit = 0, prints, until }: Treatment): string | undefined {
  const tail = output.split('\n').slice(-25).join('\n');
  if (code === null) return `it did not end:\n${tail}`;
  if (code !== exit) return `it exited with ${code}:\n${tail}`;
  const missing = [prints, until].find((pattern) => pattern instanceof RegExp && !pattern.test(output));
  return missing === undefined ? undefined : `it did not print ${missing}:\n${tail}`;
}
