import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { QUESTION_LIMITS as LIMITS } from '#agent/features/work/queries/public/limits.ts';
import { fileMessage, journalMessage, kernelMessage } from './log-formats.ts';
import { type LogMessage, rowsOf } from './log-message.ts';
import { fileMessages, journalMessages } from './logs.ts';

const folder = mkdtempSync(join(tmpdir(), 'logs-'));
afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
});

const now = new Date(2026, 11, 24, 20, 0, 0).getTime();
const said = (text: string, more: Partial<LogMessage> = {}): LogMessage => ({
  priority: 4,
  at: now - 1_000,
  program: 'app',
  text,
  ...more,
});

describe('messages of the last hour (K-25)', () => {
  it('stand together where only numbers differ, with the last of them, and the worst first', () => {
    const messages = [
      said('disk 1 is slow', { at: now - 60_000 }),
      said('disk 2 is slow', { at: now - 5_000 }),
      said('all is lost', { priority: 0 }),
      said('no more', { priority: 3, at: now - LIMITS.logMsMax - 1 }),
      said('hello', { priority: 6 }),
    ];
    expect(rowsOf(messages, now)).toEqual([
      { severity: 'critical', count: 1, ago: 1, program: 'app', message: 'all is lost' },
      { severity: 'warning', count: 2, ago: 5, program: 'app', message: 'disk 2 is slow' },
    ]);
  });

  it('are judged by their words where the log does not say how serious they are', () => {
    const messages = ['I/O error', 'connection timed out', 'started well'].map((text) =>
      said(text, { priority: null }),
    );
    expect(rowsOf(messages, now).map(({ severity, message }) => [severity, message])).toEqual([
      [null, 'I/O error'],
      [null, 'connection timed out'],
    ]);
  });

  it('do nothing to a terminal, and cost little, whatever is in them', () => {
    const hostile = [
      '\u001b[2J\u001b]0;owned\u0007error',
      'line\nbreak\r\nand\ttab',
      '\u202eterces',
      'Fehler: größer als 漢字 🤖',
      'x'.repeat(4_000_000),
      '1:'.repeat(2_000_000),
    ];
    const rows = rowsOf(
      hostile.map((text) => said(text, { program: text })),
      now,
    );
    expect(rows).toHaveLength(hostile.length);
    for (const { program, message } of rows) {
      expect(String(program) + String(message)).not.toMatch(/[\p{Cc}\u202e]/u);
      expect(String(message).length).toBeLessThanOrEqual(LIMITS.valueCharactersMax);
    }
    expect(rows.map(({ message }) => message)).toEqual(
      expect.arrayContaining(['line break and tab', 'Fehler: größer als 漢字 🤖']),
    );
  });

  it('are so many at most', () => {
    const messages = Array.from({ length: 1_000 }, (_, at) => said(`${String.fromCharCode(0x4e00 + at)} failed`));
    expect(rowsOf(messages, now)).toHaveLength(LIMITS.logRowsMax);
  });
});

describe('what a system writes down', () => {
  it('is read from the journal, also where it is not text', () => {
    const entry = { __REALTIME_TIMESTAMP: '1798142264000000', PRIORITY: '3', SYSLOG_IDENTIFIER: 'sshd', MESSAGE: 'no' };
    const read = (change: object): unknown => journalMessage(JSON.stringify({ ...entry, ...change }));
    const message = { priority: 3, at: 1_798_142_264_000, program: 'sshd', text: 'no' };
    expect(read({})).toEqual(message);
    expect(read({ MESSAGE: [195, 164, 27] })).toEqual({ ...message, text: 'ä\u001b' });
    expect(read({ MESSAGE: ['no', 'yes'], SYSLOG_IDENTIFIER: undefined, _COMM: 'sshd' })).toEqual(message);
    expect(read({ MESSAGE: '{"level":"warning","text":"no"}' })).toEqual(message);
    expect(read({ MESSAGE: '{no' })).toMatchObject({ text: '{no' });
    expect(read({ MESSAGE: null })).toMatchObject({ text: '(message too long)' });
    for (const line of ['{"MESSAGE":"cut o', '{}', '7', 'null', '[]']) expect(journalMessage(line)).toBeUndefined();
  });

  it.each([
    ['Dec 24 19:27:44 pi sshd[7]: no', 'sshd', 'no', null],
    ['Dec  4 19:27:44 pi kernel: [  123.456789] no: yes', 'kernel', 'no: yes', null],
    ['Dec 24 19:27:44 pi daemon.err ntpd[7]: no', 'ntpd', 'no', 3],
    [`${new Date(now).toISOString().replace('Z', '123+00:00')} pi systemd[1]: no`, 'systemd', 'no', null],
  ])('is read from files: %s', (line, program, text, priority) => {
    expect(fileMessage(line, now)).toMatchObject({ program, text, priority });
  });

  it('was said last year where it would else be said tomorrow', () => {
    const january = new Date(2027, 0, 1, 0, 10).getTime();
    expect(fileMessage('Dec 31 23:59:59 pi app: no', january)?.at).toBe(new Date(2026, 11, 31, 23, 59, 59).getTime());
    expect(fileMessage('-- nothing of the kind --', now)).toBeUndefined();
  });

  it('is read from the kernel', () => {
    expect(kernelMessage('4,17,5000000,-;usb 1-1: slow\n SUBSYSTEM=usb\n', 1_000)).toEqual({
      priority: 4,
      at: 6_000,
      program: 'kernel',
      text: 'usb 1-1: slow',
    });
    expect(kernelMessage('27,18,5000000,-;systemd[1]: no', 0)).toEqual({
      priority: 3,
      at: 5_000,
      program: 'systemd',
      text: 'no',
    });
    expect(kernelMessage('4,19,5000000,-;gr\\xc3\\xb6\\xc3\\x9fer\\x0athan', 0)?.text).toBe('größer\nthan');
    expect(kernelMessage('nonsense', 0)).toBeUndefined();
  });
});

describe('where a system writes it', () => {
  it('is the first file that can be read, and its newest part', async () => {
    const path = join(folder, 'messages');
    writeFileSync(
      path,
      `Dec 24 19:50:00 pi app: old error\n${'x'.repeat(LIMITS.logBytesMax)}\nDec 24 19:59:00 pi app: new error\n`,
    );
    mkdirSync(join(folder, 'syslog'));
    expect(fileMessages(now, [[join(folder, 'none'), join(folder, 'syslog'), path]])?.map(({ text }) => text)).toEqual([
      'new error',
    ]);
    expect(fileMessages(now, [[join(folder, 'none')]])).toBeNull();
    expect(await journalMessages([folder, join(folder, 'none')])).toBeNull();
  });
});
