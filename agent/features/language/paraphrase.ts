/** Plain wordings for idioms, shell habits and learners' English. They are tried only if the sentence has no plan as it stands. Pure. */

const ORDER = 'restart|reboot|update|upgrade|rollback|scrub|shutdown|drain';

const PARAPHRASES: readonly (readonly [RegExp, string])[] = [
  [/\b(please|can you|could you|you can|must) to (?=\w)/i, '$1 '],
  [/^(?:you can|you must|is (?:it )?(?:necessary|needed) to|it is necessary to|i am wanting to|i would want to) (?!not)/i, 'please '],
  [/^(?:is (?:it )?possible(?: to)?|(?:can|could|may) i(?: please)?) (see|know|get|have)\b/i, 'show'],
  [/^(?:say|explain|inform|make) (?:to )?me(?: see| know)?\b/i, 'tell me'],
  [new RegExp(`\\b(?:make|do|perform) (?:an? |the )?(${ORDER}) (?:of|for|to|on)\\b`, 'i'), '$1'],
  [/\b(?:turn|switch) (.+) off and (?:then )?(?:back )?on(?: again)?/i, 'restart $1'],
  [/\b(?:turn|switch) off and (?:back )?on(?: again)?|\bstop and (?:re)?start\b/i, 'restart'],
  [/^(.+) (?:needs|could use|could do with) (?:an? )?(restart|reboot|rollback|update)(?:ing)?$/i, '$2 $1'],
  [/^(\S+(?: \S+){0,2}) (?:should|must|needs to) (?:have|run(?: with)?) (\w+ (?:replicas?|copies|instances?))$/i, 'run $2 of $1'],
  [/^(?:scale )?(\S+) (?:x|replicas ?= ?|--replicas[ =])(\d+)$/i, 'scale $1 to $2'],
  [/^((?:please )?set (?:\S+ )+?)(?<! to )(\d+\w*|true|false)((?: on \S+)?)$/i, '$1to $2$3'],
  [/^((?:is|are|was|were|did|does|do (?:i|we)|has|have (?:i|we)) .+?),? (?:or not|yes or no)(\??)$/i, '$1$2'],
  [/^((?:is|are|was|were) .+ (?:up|online|ok|running|working|on)) or (?:down|offline|broken|stopped|off)(\??)$/i, '$1$2'],
  [/\b(alive|up) and (?:kicking|well|about)\b|\bsafe and sound\b/i, 'ok'],
  [/\b(?:as it should(?: be)?|like it should|the way it should|as usual|like normal)\b/i, 'normally'],
  [/\b(?:what(?:'?s| is) (?:the (?:deal|story)|up|going on|happening) with|how goes it with|how goes)\b/i, 'status of'],
  [/\b(?:the )?(?:little|small|tiny) (?:computer|box|board)(s?)\b/i, 'machine$1'],
  [/\b(?:thing|thingy|program|tool)\b(?<!^\w+)(?<!\b(?:the|which|what|a|any) \w+)/i, 'service'],
  [
    /(?<=\b(?:graph|chart|plot|metrics|logs?|errors|warnings|events|timeline|history|audit|alerts)\b.*)(?<! (?:in|for|last|past|(?:--)?since|every|after)) (\d+ ?(?:m|min|h|hours?|d|days?))$/i,
    ' in the last $1',
  ],
  [/ --?(since|on|node|lines)[ =]/i, ' $1 '],
  [/\bscale (up|down) (\S+) to\b/i, 'scale $2 $1 to'],
  [/^(?:i|we) (?:only|just) (need|want)\b/i, 'i $1'],
  [/^(?:make|have) the (?:object )?store keep (\w+) copies$/i, 'keep $1 copies of each file'],
  [/^allow (\w+) tasks per user\b/i, 'set tasks_per_user to $1'],
  [/\b(?:the )?big picture\b|\bthe lay of the land\b|\bthe lowdown\b/i, 'the status'],
  [/\b(?:home|house) (?:network|setup|lab|servers)\b/i, 'mesh'],
  [/\b(?:computer|machine|box) in (?:the )?(?=\w)/i, ''],
  [/\b(?:plugged in|hooked up|switched on|back up|back online)(?=\??$)(?<=^(?:is|are) .*)/i, 'online'],
  [/^what(?:'?s| is) (.+) (?:doing|up to|busy with)(?: right now| now)?(\??)$/i, 'what is running on $1$2'],
  [/^(.+), (?:it|they) (?:works?|(?:is|are) (?:ok|working|good|fine))\?$/i, 'is $1 ok?'],
  [/^(df|free|ls|du|ps) -[a-z]+\b/i, '$1'],
  [/^(?:free|vmstat)\b(?= on\b|$)/i, 'memory'],
  [/^h?top\b(?= on\b| \S+$|$)/i, 'processes'],
  [/^(?:app|service) down (?=\S)/i, 'stop '],
  [
    /^(service|app|volume|pool|plugin|workflow|node|image|alerts?) (restart|stop|update|rollback|scale|restore|retry|cancel|drain|remove|resume|silence|prune) (?=\S)/i,
    '$2 $1 ',
  ],
  [/^service (\S+) (restart|stop)$/i, '$2 $1'],
  [/^(?:volume move|move volume) (\S+) (\S+)$/i, 'move $1 to $2'],
  [/^(config set|kv (?:put|set)) (\S+) (?!to )(\S+)/i, '$1 $2 to $3'],
  [/^(\S+) to (\w+ (?:replicas?|copies|instances?))$/i, 'scale $1 to $2'],
  [/^(?:store|save|put) (\S+) (?:under|as|in) (?:the )?key (\S+)$/i, 'set the key $2 to $1'],
  [/^no (?:more )?(alerts|alarms|notifications) (?=for )/i, 'silence $1 '],
  [/^((?:please )?(?:rewind|wind back) .+?)(?<! by) (\w+ (?:minutes?|hours?|days?))$/i, '$1 by $2'],
  [/^((?:please )?)roll (.+ (?:data|volumes?)) back (?:by )?(\w+ (?:minutes?|hours?|days?))$/i, '$1rewind $2 by $3'],
  [/\b(scheduled|set|due|going|planned|configured) to (?:run|start|happen)\b(?<=^(?:what|is any|which|are (?:there )?any).*)/i, 'scheduled'],
  [/(?<!\b(?:what|who|it|that|there|here|how|where|when|let))'s(?= \w)/gi, ''],
  [/^(ai|llm|model)[,:] (?=\S)/i, 'ask $1 '],
  [/\b(?:software|system|os) (updates?|upgrades?|patches)\b/i, '$1'],
  [/(?<=\b(?:is|are) (?:\S+ ){0,4})(?:switched|turned|powered) off\b/i, 'offline'],
  [/\bhow many (?:gigs?|gb|gigabytes) (?:are|is) (free|left)\b/i, 'how much disk space is $1'],
  [/\b(?:usb|external) (disk|drive)\b(?!.*back)/i, '$1'],
  [/\b(?:still standing|in one piece|hunky.dory|ship.?shape|in working order)\b/i, 'ok'],
  [/\b(?:the kids|the family|my (?:wife|husband|partner|kids|family|daughter|son)|people|guests)(?= (?:open|reach|access|get to)\b)/i, 'i'],
  [/^systemctl (restart|status|stop)\b/i, '$1'],
  [/^(?:docker(?: compose)?|podman) (logs|restart|stop|images)\b/i, '$1'],
  [/^journalctl(?: -u)?\b/i, 'logs'],
];

/** Undefined if the sentence has none of these wordings. */
export function paraphrase(sentence: string): string | undefined {
  const text = sentence.trim().replaceAll('’', "'");
  const plain = PARAPHRASES.reduce((result, [pattern, replacement]) => result.replace(pattern, replacement), text);
  return plain === text ? undefined : plain;
}
