/** Answers "is my data safe?" by naming the data that has no second copy, or no backup. */
import { writtenPathsOf } from '#agent/features/deploy/services/public/host-data.ts';
import { volumeTitle } from '#agent/features/deploy/services/public/volume-names.ts';
import { hasCopy } from '#agent/features/deploy/volumes/public/has-copy.ts';
import type { VolumeView } from '#agent/features/deploy/volumes/public/schemas.ts';
import { statusAnswer } from '#agent/features/storage/objects/public/status-answer.ts';
import { listOf, momentWords } from '#agent/platform/contract/answers.ts';
import type { Api, ApiCaller, OutputOf } from '#agent/platform/contract/contract.ts';
import type { Answer, AnswerContext } from '#agent/platform/contract/vocabulary.ts';
import { isFault } from '#core/errors/fault.ts';
import { dateOfRun } from '../model/newest-copy.ts';
import type { AppBackup, Destination } from '../model/schemas.ts';
import { appBackupOf, hasLeftMesh, isCurrent } from './coverage.ts';
import { BACKUP_MISSING } from './obligations.ts';
import { isDisproven, isOverdue } from './report.ts';

type Store = OutputOf<Api['objects.status']>;

const FILES = 'your stored files';

export async function safetyAnswer(store: Store, { api, now }: AnswerContext): Promise<Answer> {
  const [copies, backups] = await Promise.all([
    copyFindings(api, store).catch(unknown('copies')),
    backupFindings(api, store, now).catch(unknown('backups')),
  ]);
  const findings = [...copies, ...backups];
  const verdict =
    findings.length === 0 ? 'No data lacks a copy on a second node, or a recent backup.' : 'Some data is at risk.';
  const hasStore = store.objects > 0 || !store.complete || store.nodes.some(({ state }) => state !== 'ok');
  return {
    text: [verdict, ...findings, ...(hasStore ? [statusAnswer(store).text] : [])].join(' '),
    covers: [BACKUP_MISSING],
  };
}

/** A part that cannot be read must not pass for safe. */
const unknown =
  (part: string) =>
  (error: unknown): readonly string[] => {
    if (!isFault(error)) throw error;
    return [`The ${part} could not be checked: ${error.message}.`];
  };

const finding = (lead: string, names: readonly string[]): readonly string[] =>
  names.length === 0 ? [] : [`${lead}: ${listOf(names)}.`];

async function copyFindings(api: ApiCaller, store: Store): Promise<readonly string[]> {
  const [volumes, apps] = await Promise.all([api.call('volumes.list', {}), api.call('services.definitions', {})]);
  const isUnusable = ({ state }: VolumeView): boolean => state === 'damaged' || state === 'waiting';
  const nameOf = ({ service, name }: VolumeView): string =>
    `the ${volumeTitle(name)} of ${service.replace('@', ' on ')}`;
  const single = volumes.filter((volume) => !isUnusable(volume) && (volume.kind === 'local' || !hasCopy(volume)));
  const folders = apps.flatMap(({ name, spec }) => writtenPathsOf(spec).map((path) => `the folder ${path} of ${name}`));
  const hasFiles = store.objects > 0;
  const areFilesSingle = hasFiles && Math.min(store.copiesWanted, store.copiesNow) < 2;
  return [
    ...finding('Damaged or out of reach', [
      ...volumes.filter(isUnusable).map(nameOf),
      ...(store.unavailable > 0 ? [`some of ${FILES}`] : []),
    ]),
    ...finding('No copy on a second node that is online', [
      ...single.map(nameOf),
      ...folders,
      ...(areFilesSingle ? [FILES] : []),
    ]),
    ...finding('Fewer copies than usual', store.degraded > 0 && !areFilesSingle ? [`some of ${FILES}`] : []),
    ...(store.complete ? [] : ['The stored files cannot be checked yet.']),
  ];
}

async function backupFindings(api: ApiCaller, store: Store, now: number): Promise<readonly string[]> {
  const [listed, known] = await Promise.all([api.call('backups.list', {}), api.call('backups.apps', {})]);
  const all = listed.filter((backup) => !hasLeftMesh(backup));
  const isRecent = (backup: Destination): boolean => isCurrent(backup, now) && !isOverdue(backup, now);
  const recent = all.filter(isRecent);
  const apps = known.filter(({ hasData }) => hasData);
  const namesOf = (test: (app: AppBackup) => boolean): string[] => apps.filter(test).map(({ name }) => name);
  const isOutdated = (app: AppBackup): boolean => appBackupOf(app, recent, undefined).backedUpAt === null;
  const dates = all.flatMap(({ lastGood }) => (lastGood === null ? [] : [dateOfRun(lastGood)]));
  const files = { name: FILES, backedUpAt: dates.length === 0 ? null : Math.max(...dates) };
  const lacking = [...apps.filter(isOutdated), ...(store.objects > 0 && recent.length === 0 ? [files] : [])];
  return [
    ...finding(
      'No backup',
      lacking.flatMap(({ name, backedUpAt }) => (backedUpAt === null ? name : [])),
    ),
    ...finding(
      'No recent backup',
      lacking.flatMap(({ name, backedUpAt }) => (backedUpAt === null ? [] : `${name} (${momentWords(backedUpAt)})`)),
    ),
    ...finding(
      'Backed up only in part',
      namesOf(({ isPartial }) => isPartial),
    ),
    ...finding(
      'Failed its restore test',
      namesOf(({ drill }) => drill?.ok === false),
    ),
    ...finding(
      'Backups that have failed or are damaged',
      all.filter((each) => each.lastFailure !== null || isDisproven(each)).map(({ path }) => path),
    ),
  ];
}
