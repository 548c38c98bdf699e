/**
 * The sentences that the voice benchmark speaks. Thresholds are tuned only on `TUNING`; `SCORED` has other node names
 * and sentences.
 */

export interface Corpus {
  readonly nodes: readonly string[];
  /** What is spoken, and the same request as it would be typed. */
  readonly commands: readonly (readonly [spoken: string, typed: string])[];
  readonly unrelated: readonly string[];
}

export const VOICES = ['flite:slt', 'flite:rms', 'espeak:en-us', 'flite:awb', 'flite:kal16', 'espeak:en-us+f3'];

export const TUNING: Corpus = {
  nodes: ['office', 'pi-garage', 'media-box', 'printer'],
  commands: [
    ['how is the mesh', 'status'],
    ['garage temperature', 'temperature of pi-garage'],
    ['memory on pi garage', 'memory of pi-garage'],
    ['reboot printer', 'reboot printer'],
    ['disk space', 'disk space of all nodes'],
    ['shut down media box', 'shut down media-box'],
    ['show the load of office', 'load of office'],
    ['any alerts', 'alerts'],
    ['um garage uh memory', 'memory of pi-garage'],
    ['health of media box', 'health of media-box'],
    ['printer uptime', 'uptime of printer'],
    ['what can I say', 'help'],
    ['address of printer', 'address of printer'],
    ['approvals', 'requests'],
    ['which nodes are busy', 'which nodes are busy'],
    ['office logs', 'logs of office'],
  ],
  unrelated: [
    'what a lovely day',
    'put the kettle on',
    'shut the door please',
    'remember the milk',
    'my boots are in the garage',
    'okay row the boat',
    'the office called',
    'turn off the light',
  ],
};

export const SCORED: Corpus = {
  nodes: ['laptop', 'pi-attic', 'pi-kitchen', 'nas'],
  commands: [
    ['status', 'status'],
    ['show mesh status', 'status'],
    ['is everything okay', 'status'],
    ['alerts', 'alerts'],
    ['what is waiting', 'requests'],
    ['what have you heard', 'privacy'],
    ['temperature', 'temperature of all nodes'],
    ['attic temperature', 'temperature of pi-attic'],
    ['what is the temperature of pi kitchen', 'temperature of pi-kitchen'],
    ['memory nas', 'memory of nas'],
    ['show me the memory on laptop', 'memory of laptop'],
    ['kitchen disk space', 'disk space of pi-kitchen'],
    ['disk space on nas', 'disk space of nas'],
    ['how busy attic', 'load of pi-attic'],
    ['uptime of laptop', 'uptime of laptop'],
    ['processes on pi attic', 'processes of pi-attic'],
    ['kitchen address', 'address of pi-kitchen'],
    ['pending updates', 'pending updates of all nodes'],
    ['failed services on nas', 'failed services of nas'],
    ['kitchen uh problems', 'health of pi-kitchen'],
    ['which nodes are hot', 'which nodes are hot'],
    ['reboot attic', 'reboot pi-attic'],
    ['kitchen reboot', 'reboot pi-kitchen'],
    ['reboot all nodes', 'reboot all nodes'],
    ['shut down nas', 'shut down nas'],
    ['update packages on laptop', 'update packages on laptop'],
  ],
  unrelated: [
    'did you feed the cat',
    'the boxes are up in the attic',
    'I left my keys in the kitchen',
    'a little lower please',
    'shut the window it is cold',
    'we should repaint the hall',
    'okay no problem',
    'the robot vacuum is stuck',
    'pasta or rice tonight',
    'can you read this for me',
    'that is a cute dog',
    'see you on Friday',
  ],
};
