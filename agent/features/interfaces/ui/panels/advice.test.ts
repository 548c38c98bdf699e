import { globSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { features } from '#agent/features.ts';
import { appLog, choiceOfData, goBack } from '#agent/features/deploy/services/public/remedies.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { Fault, faultFromReport } from '#core/errors/fault.ts';
import { errorReport } from '#core/node/command-line/report.ts';
import { Pages } from '../pages.ts';
import { controlsFor, withPageAdvice } from './advice.ts';
import { noticeOf } from './problems.ts';

const restart = remedy('repairs', 'service update a --restart', ['services.restart', { name: 'a' }]);
const renew = remedy('repairs', 'https local --renew', null);

const shown = (advice, mayCall = () => true) =>
  withPageAdvice({}, noticeOf({}, { severity: 'warning', text: '', ...advice }), mayCall);

describe('the advice of a problem', () => {
  test('calls a remedy by its button or its page', () => {
    expect(shown(advise`Read ${appLog('a')}. Then run ${restart}.`)).toMatchObject({
      next: 'Read “Log of a”. Then choose “Restart”.',
      actions: [{ label: 'Restart' }],
      link: { panel: 'apps', item: 'a', section: 'log' },
    });
  });

  test('moves a sentence that needs a terminal whole, with its condition', () => {
    expect(shown(advise`Run ${restart}. If that fails, run ${renew}.`)).toMatchObject({
      next: 'Choose “Restart”.',
      inTerminal: ['If that fails, run `robonet https local --renew`.'],
    });
    expect(shown(advise`Free space. If you must, add ${inTerminal('--force')}. Then wait.`)).toMatchObject({
      next: 'Free space. Then wait.',
      inTerminal: ['If you must, add --force.'],
    });
  });

  test('keeps a sentence that only looks like advice for a terminal', () => {
    const next = 'Remove the option --colour from the command of the app.';
    expect(shown({ next })).toMatchObject({ next, inTerminal: undefined });
  });

  test('gets no button or link for a command that only its text names', () => {
    const next = 'Run `robonet app rollback a --with-data`.';
    expect(shown(inTerminal(next))).toMatchObject({ next: '', inTerminal: [next], actions: [], link: undefined });
  });

  test('leaves out a remedy that the role may not use', () => {
    const notice = shown(advise`Check the cable. Then run ${restart}.`, () => false);
    expect(notice.next).toBe('Check the cable. Your role may not do that. Ask an admin.');
    expect(notice.inTerminal).toBeUndefined();
  });
});

/** The methods that a remedy may name without a button or a link, with the reasons. */
const ONLY_IN_TERMINAL = {
  'it only prints more of what the problem says': [
    'ask',
    'ingress.https',
    'plugins.logs',
    'schedule',
    'sentinel.explain',
  ],
  'it prints a key or credentials': ['objects.key', 's3.enable'],
};
const INPUTS = {
  act: { action: 'reboot', on: ['a'] },
  'approvals.request': { name: 'services.prepare-node', input: { name: 'a' } },
  'backups.set-up': { path: '/mnt/usb', everyMs: 86_400_000 },
  'config.change': { rollBackTo: 1 },
  'objects.rebuild': { node: 'a' },
  'objects.free': { what: 'purged' },
  'services.deploy': { name: 'a', target: { kind: 'start' } },
};

test('the method of every remedy has a button, a link, or a reason for having neither', () => {
  const calls = globSync('agent/**/*.ts')
    .filter((path) => !path.endsWith('.test.ts'))
    .flatMap((path) => [...readFileSync(path, 'utf8').matchAll(/\bremedy\([^;[]*\[\s*'([\w.-]+)',/g)]);
  const without = [...new Set(calls.map(([, method]) => method))].filter((method) => {
    const input = INPUTS[method] ?? { name: 'a' };
    const node = method === 'follow-log' ? 'a' : null;
    const { actions, link } = controlsFor({}, [{ ...restart, method, input, node }]);
    return actions.length === 0 && link === undefined;
  });
  expect(calls.length).toBeGreaterThan(50);
  expect(without.toSorted((a, b) => a.localeCompare(b))).toEqual(
    Object.values(ONLY_IN_TERMINAL)
      .flat()
      .toSorted((a, b) => a.localeCompare(b)),
  );
});

describe('a failed change', () => {
  const failure = new Fault('RN-AGENT-008', 'it failed', choiceOfData(goBack('a', false), goBack('a', true)));
  const received = faultFromReport(JSON.parse(JSON.stringify(errorReport(failure))));
  const pagesOf = (role) =>
    Pages.load(
      { client: { call: async () => null }, roleFor: () => role, status: async () => ({ problems: [] }) },
      features,
    );
  const find = (pages, { id }) => pages.findAction({ route: { panel: 'more' }, id }, new AbortController().signal);

  test('has the buttons of its remedies, with their exact input, until an action begins', async () => {
    const pages = await pagesOf('admin');
    const { actions, next } = pages.failureOf(received).error;
    expect(next).toContain('set the newer data aside, choose “Go back with the earlier data”.');
    expect((await find(pages, actions[1])).input).toEqual({ name: 'a', target: { kind: 'rollback', withData: true } });
    pages.withdrawFailure();
    await expect(find(pages, actions[1])).rejects.toThrow('this has changed');
  });

  test('keeps the advice for a terminal apart after it has crossed a connection', async () => {
    const fault = new Fault('RN-AGENT-008', 'it failed', { next: advise`Wait. ${inTerminal('Or add --force.')}` });
    const { error } = (await pagesOf('admin')).failureOf(
      faultFromReport(JSON.parse(JSON.stringify(errorReport(fault)))),
    );
    expect(error).toMatchObject({ next: 'Wait.', inTerminal: ['Or add --force.'] });
  });

  test('gives a viewer no button', async () => {
    const { actions, next } = (await pagesOf('viewer')).failureOf(received).error;
    expect(actions).toEqual([]);
    expect(next).not.toContain('Go back');
  });

  test('drops a malformed remedy from another node, and one whose next step is replaced', () => {
    const remedies = [null, 'x', { ...restart, input: [] }, { ...restart, role: 'root' }, restart];
    expect(faultFromReport({ ...errorReport(failure), remedies }).remedies).toEqual([restart]);
    expect(new Fault(failure, 'again').remedies).toHaveLength(2);
    expect(new Fault(failure, 'again', { next: 'Wait.' }).remedies).toBeUndefined();
  });
});
