/**
 * Builds generated projects with Docker and with roboNet on Debian 13 and 12, and compares the images after each edit.
 * `ROBONET_BUILD_SEEDS=1-20` chooses the seeds, and `ROBONET_BUILD_EDITS` the number of edits.
 */
import { expect, test } from 'vitest';
import { engineTrees } from '../lab/base-tree.ts';
import { useLan } from '../stage/lan.ts';
import { robonetProgram } from '../stage/programs.ts';
import { Engine } from './engines.ts';
import { scriptsOf, SECRET, SERVICES, SET_UP } from './project.ts';

const [first, last = first] = (process.env.ROBONET_BUILD_SEEDS ?? '1-3').split('-').map(Number);
const EDITS = Number(process.env.ROBONET_BUILD_EDITS ?? 4);

const trees = await engineTrees();
let engines;
const lan = useLan(
  () =>
    Object.entries(trees).map(([name, base]) => ({
      name,
      kind: 'full',
      base,
      programs: { robonet: robonetProgram() },
    })),
  async () => {
    engines = Object.keys(trees).map((name) => new Engine(lan.host(name)));
    await Promise.all(engines.map((engine) => engine.setUp()));
  },
);

/** Returns the lines that only one side has. */
const differences = (docker, ours) => [
  ...docker.filter((line) => !ours.includes(line)).map((line) => `Docker:  ${line}`),
  ...ours.filter((line) => !docker.includes(line)).map((line) => `roboNet: ${line}`),
];

test.each(Array.from({ length: last - first + 1 }, (_each, index) => first + index))(
  "each image has Docker's files and settings after each edit, with the seed %i",
  async (seed) => {
    const project = `seed${seed}`;
    for (const [edit, script] of (await scriptsOf(seed, EDITS)).entries()) {
      const [docker, ...ours] = await Promise.all(
        engines.map(async (engine) => {
          await engine.sh(
            `mkdir -p /srv/${project}; cd /srv/${project}; sh -e`,
            edit === 0 ? `${SET_UP}\n${script}` : script,
          );
          await engine.build(project);
          const images = [];
          for (const service of SERVICES) images.push(await engine.describe(project, service));
          return images;
        }),
      );
      for (const [engine, images] of ours.entries())
        for (const [index, { files, settings }] of images.entries()) {
          const title = `${SERVICES[index]} after edit ${edit} on ${Object.keys(trees)[engine + 1]}`;
          expect(docker[index].files.length, title).toBeGreaterThan(50);
          expect.soft(differences(docker[index].files, files), title).toEqual([]);
          expect.soft(settings, title).toEqual(docker[index].settings);
        }
    }
    for (const engine of engines.slice(1)) {
      await engine.sh(`robonet app down ${project} --yes`);
      const search = `grep -rlsF -D skip ${SECRET} /var/lib/containers /var/lib/robonet /var/tmp /run/robonet* || :`;
      expect(await engine.sh(`${search}; journalctl | grep ${SECRET} || :`)).toBe('');
    }
  },
  1_800_000,
);
