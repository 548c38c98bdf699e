/** Plain wordings for idioms, shell habits and learners' English. They are tried only if the sentence has no plan as it stands. Pure. */

const ORDER = 'restart|reboot|update|upgrade|rollback|scrub|shutdown|drain';

const PARAPHRASES: readonly (readonly [RegExp, string])[] = [
  [/\b(please|can you|could you|you can|must) to (?=\w)/i, '$1 '],
  [
    /^(?:you can|you must|is (?:it )?(?:necessary|needed) to|it is necessary to|i am wanting to|i would want to) (?!not)/i,
    'please ',
  ],
  [/^(?:is (?:it )?possible(?: to)?|(?:can|could|may) i(?: please)?) (see|know|get|have)\b/i, 'show'],
  [/^(?:say|explain|inform|make) (?:to )?me(?: see| know)?\b/i, 'tell me'],
  [new RegExp(`\\b(?:make|do|perform) (?:an? |the )?(${ORDER}) (?:of|for|to|on)\\b`, 'i'), '$1'],
  [/\b(?:turn|switch) (.+) off,? (?:and|then|and then) (?:back )?on(?: again)?/i, 'restart $1'],
  [/\b(?:turn|switch) off and (?:back )?on(?: again)?|\bstop and (?:re)?start\b/i, 'restart'],
  [/^(.+) (?:needs|could use|could do with) (?:an? )?(restart|reboot|rollback|update)(?:ing)?$/i, '$2 $1'],
  [
    /^(\S+(?: \S+){0,2}) (?:should|must|needs to) (?:have|run(?: with)?) (\w+ (?:replicas?|copies|instances?))$/i,
    'run $2 of $1',
  ],
  [/^(?:scale )?(\S+) (?:x|replicas ?= ?|--replicas[ =])(\d+)$/i, 'scale $1 to $2'],
  [/^((?:please )?set (?:\S+ )+?)(?<! to )(\d+\w*|true|false)((?: on \S+)?)$/i, '$1to $2$3'],
  [/^((?:is|are|was|were|did|does|do (?:i|we)|has|have (?:i|we)) .+?),? (?:or not|yes or no)(\??)$/i, '$1$2'],
  [
    /^((?:is|are|was|were) .+ (?:up|online|ok|running|working|on)) or (?:down|offline|broken|stopped|off)(\??)$/i,
    '$1$2',
  ],
  [/\b(alive|up) and (?:kicking|well|about)\b|\bsafe and sound\b/i, 'ok'],
  [/\b(?:as it should(?: be)?|like it should|the way it should|as usual|like normal)\b/i, 'normally'],
  [/\b(?:what(?:'?s| is) (?:the (?:deal|story)|up|going on|happening) with|how goes it with|how goes)\b/i, 'status of'],
  [/\b(?:the )?(?:little|small|tiny) (?:computer|box|board)(s?)\b/i, 'machine$1'],
  [/\b(?:thing|thingy|program|tool)\b(?<!^\w+)(?<!\b(?:the|which|what|a|any) \w+)/i, 'service'],
  [
    /(?<=\b(?:graph|chart|plot|metrics|logs?|errors|warnings|events|timeline|history|audit|alerts)\b.*)(?<! (?:in|for|last|next|past|(?:--)?since|every|after)) (\d+ ?(?:m|min|h|hours?|d|days?))$/i,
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
  [/^(?:app|service) down (?=\S)/i, 'stop and remove '],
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
  [
    /\b(scheduled|set|due|going|planned|configured) to (?:run|start|happen)\b(?<=^(?:what|is any|which|are (?:there )?any).*)/i,
    'scheduled',
  ],
  [/(?<!\b(?:what|who|it|that|there|here|how|where|when|let))'s(?= \w)/gi, ''],
  [/^(ai|llm|model)[,:] (?=\S)/i, 'ask $1 '],
  [/\b(?:raspberry pi os|pi os|raspbian)\b/i, 'the os'],
  [/\b(?:software|system|os|debian) (updates?|upgrades?|patches|packages)\b/i, '$1'],
  [/(?<=\b(?:is|are) (?:\S+ ){0,4})(?:switched|turned|powered) off\b/i, 'offline'],
  [/\bhow many (?:gigs?|gb|gigabytes) (?:are|is) (free|left)\b/i, 'how much disk space is $1'],
  [/\b(?:usb|external) (disk|drive)\b(?!.*back)/i, '$1'],
  [/\b(?:still standing|in one piece|hunky.dory|ship.?shape|in working order)\b/i, 'ok'],
  [
    /\b(?:the kids|the family|my (?:wife|husband|partner|kids|family|daughter|son)|people|guests)(?= (?:open|reach|access|get to)\b)/i,
    'i',
  ],
  [
    /^((?:please )?)get (.+?) (?:back )?(?:running|going|started|online|up and running|back up)(?: again)?$/i,
    '$1start $2',
  ],
  [/^((?:please )?)(?:get|bring) (.+) up to date$/i, '$1update $2'],
  [
    /^(?:i|we)(?:'d| would)? (?:want|need|like) (.+) (?:to (?:run|live|be)|running|moved|hosted) (?:on|to) (.+?)(?: instead| from now on)?$/i,
    'move $1 to $2',
  ],
  [
    /^(?:i|we)(?:'d| would)? (?:want|need|like) (?=(?:an?|another) (?:new |fresh )?(?:invit|join token|backup|snapshot|restore point))/i,
    'create ',
  ],
  [/^((?:please )?)(?:put|serve|host) (.+) (?:on|at|under) (\S+\.local)$/i, '$1publish $2 as $3'],
  [/^((?:please )?)(?:have another (?:go|try|shot|crack) at|take another (?:shot|crack) at)\b/i, '$1retry'],
  [/^((?:please )?)(?:let|have) (?:the )?(?:others|rest|(?:an)?other (?:node|pi|machine)s?) (?=take over)/i, '$1'],
  [/^((?:please )?)(?:force|do|trigger|start) an? (?:fail ?over|take-?over) (?:of|from|for)\b/i, '$1take over'],
  [/^((?:please )?)let (.+) (?:go ahead|proceed|go on)$/i, '$1approve $2'],
  [/^((?:please )?)call (?!off)(.+) (\S+) from now on$/i, '$1rename $2 to $3'],
  [/^((?:please )?)stop (?:collecting|recording|gathering) metrics\b/i, '$1turn off metrics'],
  [/^((?:please )?)(?:make|have|let) (.+) log at (\w+)(?: level)?$/i, '$1set the log level to $3 on $2'],
  [/^((?:please )?)secure (\S+) with (?:https|tls|ssl)$/i, '$1turn on https for $2'],
  [/^no (?:more )?(alerts|alarms|notifications) (?=(?:about|from|on) .* for )/i, 'silence $1 '],
  [/^(?:has it been|was it) an? (?:quiet|calm|good|bad|busy|rough) (week|month)(\??)$/i, 'what happened this $1$2'],
  [/^who (?:took|shut|turned|switched|brought) (.+) (?:down|off)(\??)$/i, 'who shut down $1$2'],
  [/^(does|do) (.+) need (?:an update|updating|an upgrade|upgrading)(\??)$/i, 'is $2 up to date$3'],
  [/\b(\w{4,})-wise\b/i, '$1'],
  [/^how far back can (?:i|we) (?:restore|rewind|go with) /i, 'oldest snapshot of '],
  [/\bboth (?=\S+(?: \S+)? and )/i, ''],
  [/^((?:please )?(scale|set|move) .+ to .+?),? and (?!then )(.+ to .+)$/i, '$1, then $2 $3'],
  [/^(is|are) ((?:the |my )?\S+) (?:running )?on \D.* or \D.*?(\??)$/i, 'where $1 $2$3'],
  [/^did (?:the )?(\S+) (?:update|upgrade|deploy|rollout) (?:work|go through|succeed|finish)(\??)$/i, 'status of $1'],
  [/^is there a newer (?!version|release)(\S+?)(\??)$/i, 'is $1 up to date$2'],
  [
    /^((?:please )?)(?:switch|put|set) (.+) (?:to|into|on) (debug|verbose) (?:logging|mode)$/i,
    '$1turn on $3 logging on $2',
  ],
  [/^ok(?:ay)? (?=the (?:pending|waiting) )/i, 'approve '],
  [/^((?:one|\d+) more .*\b(?:replicas?|instances?)\b.*)$/i, 'add $1'],
  [/^((?:please )?)bring (.+?) (?:back )?online$/i, '$1start $2'],
  [/^when (?:does|will) (.+) (?:kick off|go off)(\??)$/i, 'when does $1 run next$2'],
  [/^(?:on )?(?:what|which) hardware (?:is|does) (.+) (?:running|run)(?: on)?(\??)$/i, 'where is $1 running$2'],
  [
    /^why (?:is|does) (?:the )?(\w+[_.][\w.]+) (?:different|differ|not the same)(?: (?:on|for) \S+?)?(\??)$/i,
    'what is the setting $1$2',
  ],
  [
    /^(?:are|is) (?:all )?(?:my |the |our )?schedules? (?:ok|okay|fine|healthy|working|running|blocked)\??$/i,
    'list the schedules',
  ],
  [
    /^(?:do (?:i|we) (?:need|have) to do anything|(?:is there )?anything (?:for me|i (?:need|have)) to do)\b.*/i,
    'is everything ok',
  ],
  [/^(?:can|could) (?:i|we) (?:get|have) (\S+) back\??$/i, 'restore $1'],
  [/(?<=\w) (?:would|will|could|can) you\??$/i, ''],
  [/^when did (?:i|we) lose (.+?)(\??)$/i, 'when did $1 go offline$2'],
  [/^why (?:did|has|was) (.+) moved?(\??)$/i, 'what happened to $1$2'],
  [/(?<=\b(?:shut|power|turn|switch)\b.*) for (?:now|the moment|the time being)$/i, ''],
  [/^(?:can|could) (?:i|we) safely /i, 'is it safe to '],
  [/^which (?:one|pi|node) is (.+?)[?,.] (?:make it|can you make it) (?:blink|flash)\??$/i, 'blink $1'],
  [/^(?:can|could) we (?:please (.+?)|(.+?),? please)\??$/i, '$1$2'],
  [/\bthe (?:one|machine|box|node) in the (?=\w)/i, ''],
  [
    /^how (?:long|many \w+) has (.+) (?:gone|run|lasted) (?:without|since) (?:an? |its last )?re(?:start|boot)\w*\??$/i,
    'uptime of $1',
  ],
  [/(?<=^how long .* been )out\b(?! of)/i, 'offline'],
  [/^(?=backups? (?:schedule|times?|size|location|destination|age)\??$)/i, 'show the '],
  [
    /^(?:has|did) (?:any|some)(?:one|body) (?:deploy|install|push)(?:ed)? (?:a new version of|an update (?:to|of|for)) /i,
    'history of ',
  ],
  [
    /^(?:i|we)\S* .*\b(?:away|gone|holiday|vacation)\b.*? for (?:an? )?((?:\w+ )?(?:day|week|month)s?)[,.] what (?:did (?:i|we) miss|(?:has )?happened)\??$/i,
    'what happened in the last $1',
  ],
  [/\bmake (.+) (?:available|reachable|accessible) again\b/i, 'start $1'],
  [
    /^(?:would|will|do) (?:i|we) lose (?:my |the )?(\S+)(?: data)? if .* (?:die[ds]|fail(?:s|ed)|breaks|broke)\??$/i,
    'where is the data of $1',
  ],
  [/^(?:can|do) you (?:still )?(?:see|reach|hear) (.+?)\??$/i, 'is $1 online'],
  // A new schedule of updates runs every night.
  [/(?<=\bauto.*updat.*|\bupdat.*automatically) (?:every (?:night|day)|nightly|daily)$/i, ''],
  [/^systemctl (restart|status|stop)\b/i, '$1'],
  [/^(?:docker(?: compose)?|podman) (logs|restart|stop|images)\b/i, '$1'],
  [/^journalctl(?: -u)?\b/i, 'logs'],
];

/** Idiomatic questions with their plain forms. Read word by word, they would ask for something else. */
const IDIOMS: readonly (readonly [RegExp, string])[] = [
  [/^how\b.*\b(?:cluster|mesh|everything|setup) holding up\b/i, 'how is everything'],
  [/^is (?:everything|the whole thing|it all) running (?:smoothly|fine|well)\b/i, 'is everything ok'],
  [
    /^(?:what )?did the (?:last |latest )?(?:security )?(?:scan|audit) (?:find|turn up|show|say|report|flag)(?: anything)?/i,
    'run a security scan',
  ],
  [
    /^(?:has|have|did) any (?:of (?:the|my) )?(?:pi|node|machine)s? (?:been )?re(?:boot|start)(?:ed)?(?: today| recently| lately)?\??$/i,
    'uptime of all nodes',
  ],
  [
    /^(?:(?:show|list)(?: me)?(?: the| all)? available apps|(?:what|which) apps are available)\??$/i,
    'search the catalogue',
  ],
  [/^((?:is|are) .*\b(?:apps?|os|packages|software)(?: on \S+)?) current\??$/i, '$1 up to date'],
  [/^is (?:there )?anything not (?:being )?backed up\??$/i, 'which apps are backed up'],
  [/^(?:are )?all systems (?:go|ok|normal)\b/i, 'is everything ok'],
  [/^what (?:have (?:i|we) got|do (?:i|we) have) running\b/i, 'what is running'],
  [/^(?:what|which) backups can (?:i|we) restore(?: from)?\??$/i, 'list the backups'],
  [/^when did (\S+) (?:last )?(?:come|start) up\??$/i, 'uptime of $1'],
  [/^what(?:'?s| is) (?!(?:not|still|currently) )(\S+) running\??$/i, 'what is running on $1'],
  [/^(how (?:full|big) is (?:the|my|our)) storage\??$/i, '$1 store'],
];

/**
 * Returns the plain form of an idiomatic question, or undefined if no idiom matches. The parser tries this form before
 * the sentence itself.
 */
export function withoutIdiom(sentence: string): string | undefined {
  const idiom = IDIOMS.find(([pattern]) => pattern.test(sentence));
  return idiom && sentence.replace(idiom[0], idiom[1]);
}

/** Returns the sentence in plain wording, or undefined if no rule of `PARAPHRASES` changes it. */
export function paraphrase(sentence: string): string | undefined {
  const text = sentence.trim().replaceAll('’', "'");
  const plain = PARAPHRASES.reduce((result, [pattern, replacement]) => result.replace(pattern, replacement), text);
  return plain === text ? undefined : plain;
}
