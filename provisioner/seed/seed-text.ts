/** Writes a seed the way a person would like to find it: every setting there is, the unused ones as comments with an example. Pure. */
import { stringify } from 'yaml';
import type { Seed } from './seed.ts';

/** Settings in the order people think of them, each with what it is for and an example. */
const TOPICS: readonly (readonly [key: keyof Seed, meaning: string, example: string])[] = [
  ['mesh', 'The mesh to join. With an invitation it lets the board in by itself; without one a member is asked.', 'mesh: home'],
  ['invitation', 'From `robonet invite` on a member. Good for one board; it is taken off the card when the board has read it.', 'invitation: rnj1.…'],
  ['name', 'What the board is called.', 'name: attic-pi'],
  ['wifi', 'Wireless network; not needed with a cable. Keep the quotes.', "wifi:\n  country: DE\n  network: 'My Wi-Fi'\n  password: 'my password'"],
  ['ssh_key', 'Who may log in as root over SSH. Without a key SSH stays off.', 'ssh_key: ssh-ed25519 AAAA… me@laptop'],
  ['time_zone', 'For the times in its own files.', 'time_zone: Europe/Berlin'],
  ['labels', 'Words about the board, for you and your rules.', 'labels:\n  room: attic'],
  ['peers', 'Addresses of members, where the network keeps them from finding each other.', 'peers: [192.168.1.20]'],
];

/** The text of `robonet.yaml`. */
export function seedText(seed: Seed): string {
  const topics = TOPICS.map(([key, meaning, example]) => {
    const value = seed[key];
    const text =
      value === undefined
        ? example.replace(/^/gm, '#')
        : stringify({ [key]: value }, { lineWidth: 0, defaultKeyType: 'PLAIN', defaultStringType: key === 'wifi' ? 'QUOTE_SINGLE' : 'PLAIN' }).trimEnd();
    return `# ${meaning}\n${text}\n`;
  });
  return `# What this board is to be. Edit it on any computer; the board reads it when it starts.\n# Is something wrong here, it says so on its screen and on your network, with the line.\n\n${topics.join('\n')}`;
}
