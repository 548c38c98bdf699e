/** The recovery's calls on Linux. */
import { Readable } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import type { RootScript } from '#agent/platform/workloads/root-script.ts';
import type { Edit, Survey } from '../linux/backend.ts';
import { fileLines, FOLDER } from '../linux/folder.ts';
import { parseSurvey } from '../linux/state.ts';
import { RECOVERY, SURVEY } from '../shell/scripts.ts';
import type { RecoveryCalls } from './calls.ts';
import { inspectionOf, managerOf } from './inspection.ts';
import type { Step } from './policy.ts';
import { type Copy, parseCopies, planRepair, updatedCopies } from './working-profiles.ts';

/** The file with the copies of the working profiles. It holds Wi-Fi passwords, and only root can read it. */
const COPIES = `${FOLDER}/working.json`;

type ScriptCalls = Omit<RecoveryCalls, 'hasGateway' | 'lastTrial'>;

export function recoveryScripts(run: (script: RootScript) => Promise<string>): ScriptCalls {
  const change = (...words: readonly string[]): Promise<string> => run({ script: RECOVERY, words });
  const survey = async (...words: readonly string[]): Promise<Survey> =>
    parseSurvey(await run({ script: SURVEY, words }));

  const read = async (): Promise<{ copies: readonly Copy[]; found: Survey }> => {
    const copies = parseCopies((await survey('file_part', COPIES)).get(`file ${COPIES}`));
    return { copies, found: await survey('survey_profiles', ...copies.map(({ path }) => path)) };
  };
  const write = async (files: Edit['files'], copies: readonly Copy[]): Promise<void> => {
    const lines = fileLines({ ...files, [COPIES]: JSON.stringify(copies) });
    await run({ script: RECOVERY, words: ['write'], input: Readable.from([lines]) });
  };

  return {
    inspect: async () => inspectionOf(await survey('survey_outage')),
    perform: async (step) => {
      await change(step.kind, ...argumentsOf(step));
    },
    async saveProfiles() {
      const { copies, found } = await read();
      const { manager, isRunning } = managerOf(found);
      if (!isRunning) return [];
      const repair = planRepair(copies, found, true);
      const updated = repair.damaged.length > 0 ? repair.copies : updatedCopies(copies, found);
      if (!isDeepStrictEqual(updated, copies)) await write(repair.files, updated);
      // networkd would interrupt the connection to read its files, so it gets them at the next boot.
      if (repair.damaged.length > 0 && manager === 'NetworkManager') await change('reload', manager);
      return repair.damaged;
    },
    async restoreProfiles() {
      const { copies, found } = await read();
      const { manager, isRunning } = managerOf(found);
      // A manager that does not run has loaded no profile, so all would seem to be damaged.
      if (manager === null || !isRunning) return [];
      const repair = planRepair(copies, found, false);
      if (repair.damaged.length === 0) return [];
      await write(repair.files, repair.copies);
      await change('reload', manager);
      const radios = repair.damaged.flatMap((path) => /wpa_supplicant-([^/]+)\.conf$/.exec(path)?.[1] ?? []);
      for (const radio of radios) await change('restart', `wpa_supplicant@${radio}`);
      return repair.damaged;
    },
  };
}

function argumentsOf(step: Step): readonly string[] {
  if (step.kind === 'restart') return step.units;
  return step.kind === 'activate' ? [step.link, step.profile] : [step.link];
}
