import { expect, test } from 'vitest';
import { namedLexicon, readOnNamedMesh } from '#test/kit/sentence-mesh.ts';
import { answerOf } from './answer.ts';
import { problemsFor } from './problems.ts';
import { securityLeads } from './security-answer.ts';

const missing = { code: 'DATA_DISK_MISSING', severity: 'critical', text: 'nas: the disk is missing', nodes: ['nas'] };

async function answerTo(sentence, problems) {
  const { graph } = await readOnNamedMesh(sentence);
  const rows = [{ mount: '/', size: 100, free: 96, used: 4 }];
  const answered = [{ question: 'disk', answers: [{ name: 'nas', rows }] }];
  const conclusion = { answered, found: null, anomalies: null, unknown: [], silent: [], failed: [] };
  const api = { call: async () => ({ problems }) };
  return answerOf(graph, conclusion, namedLexicon.verbs, await problemsFor(graph, api));
}

test.each([
  'are my disks ok?',
  'which disks are missing?',
  'are my sd cards broken?',
  'is the usb disk fine',
  'is the disk on nas healthy',
  'how full are the disks',
])('the answer to "%s" begins with the disk problems of the status', async (sentence) => {
  expect(await answerTo(sentence, [missing])).toMatch(/^Critical: nas: the disk is missing\. .*4 %/);
});

test.each(['STORAGE_WORN', 'DISK_READ_ONLY', 'VOLUME_UNAVAILABLE', 'BACKUP_DAMAGED', 'HEALTH_UNKNOWN'])(
  'an answer about disks names %s',
  async (code) => expect(await answerTo('are my disks ok?', [{ ...missing, code }])).toMatch(/^Critical/),
);

test('an answer without disk problems says whether the status has others', async () => {
  expect(await answerTo('are my disks ok?', [])).toMatch(/has no warnings\.$/);
  for (const other of [{ code: 'CLOCK_WRONG' }, { nodes: ['laptop'] }])
    expect(await answerTo('is the disk on nas ok', [{ ...missing, ...other }])).toMatch(/^nas .*other warnings\.$/);
});

test('a question with "not" is no prohibition', async () => {
  expect((await readOnNamedMesh('which nodes do not sync?')).message).toContain('is not an order');
  expect((await readOnNamedMesh('do not reboot nas')).message).toContain('says not to reboot');
});

test.each([
  ['any failed ssh logins on nas', ['The scan found failed logins of the last day: 7 on nas.']],
  ['is root login allowed on nas', ['The scan found no record of weak SSH settings on nas.']],
  ['is nas secure', []],
])('"%s" is answered from its part of the security scan', (sentence, leads) => {
  const answers = [{ name: 'nas', rows: [{ finding: 'failed logins', what: 'last day', count: 7 }] }];
  expect(securityLeads(sentence, { answered: [{ question: 'security', answers }] })).toEqual(leads);
});
