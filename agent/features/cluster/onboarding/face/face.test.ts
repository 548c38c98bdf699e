import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { StatusDisplay, SHOWN_MS } from './face.ts';
import { Light, type LightState } from './light.ts';

let folder = '';
beforeEach(() => {
  vi.useFakeTimers();
  folder = mkdtempSync(join(tmpdir(), 'face-'));
  mkdirSync(join(folder, 'ACT'));
  writeFileSync(join(folder, 'ACT', 'trigger'), 'none timer [mmc0] heartbeat\n');
  writeFileSync(join(folder, 'ACT', 'max_brightness'), '255\n');
});
afterEach(() => {
  vi.useRealTimers();
  rmSync(folder, { recursive: true, force: true });
});
const led = (file: string): string => readFileSync(join(folder, 'ACT', file), 'utf8').trim();

describe('the face of a board', () => {
  let mood: LightState = 'trouble';
  const faceOf = (light: Light | null, isAppliance = true): StatusDisplay =>
    new StatusDisplay({
      runDirectory: folder,
      isAppliance,
      light,
      log: () => undefined,
      facts: () => ({
        name: 'attic',
        fingerprint: 'AAAA-BBBB-CCCC-DDDD',
        mesh: null,
        reason: 'seed error, line 7: \\o/ \u001b[2J',
        addresses: ['10.0.0.5'],
        conditions: ['the clock is not synchronised'],
        mood,
      }),
    });

  it('says on the screen who it is and what it lacks, and nothing that the login program or a terminal would obey', () => {
    faceOf(null).refresh();
    const text = readFileSync(join(folder, 'issue'), 'utf8');
    expect(text).toContain('roboNet  attic  AAAA-BBBB-CCCC-DDDD\nPENDING  seed error, line 7: /o/');
    expect(text).toContain('network  10.0.0.5\nnote     the clock is not synchronised\n');
    expect(text).not.toMatch(/[\\\u001b]/);
  });

  it('flashes by its state, flickers while somebody looks for it, and gives the light back', () => {
    const face = faceOf(Light.find(folder));
    face.refresh();
    expect([led('trigger'), led('brightness')]).toEqual(['none', '255']);
    vi.advanceTimersByTime(250);
    expect(led('brightness')).toBe('0');
    expect(face.showYourself()).toBe('its LED ACT is blinking, and its screen shows a message');
    expect(readFileSync(join(folder, 'issue'), 'utf8')).toContain('HERE I AM');
    mood = 'fine';
    vi.advanceTimersByTime(SHOWN_MS + 100);
    expect(led('trigger')).toBe('mmc0');
    face.stop();
  });

  it('of a machine that does other things, too, is left alone but for a search', () => {
    const face = faceOf(Light.find(folder), false);
    mood = 'trouble';
    face.refresh();
    expect(led('trigger')).toContain('[mmc0]');
    expect(face.showYourself()).toBe('its LED ACT is blinking');
    expect(faceOf(Light.find(join(folder, 'none')), false).showYourself()).toContain('no controllable LED');
  });
});
