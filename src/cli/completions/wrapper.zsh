_kdrill() {
    local -a names=(@SCENARIOS@) others=(@OTHERS@) takers=(@TAKERS@)
    local ret=1
    if [[ $PREFIX != -* && $words[CURRENT-1] != -* ]] &&
        (( CURRENT == 2 || ! $others[(Ie)$words[2]] )); then
        _wanted scenarios expl 'built-in scenario' compadd -a names && ret=0
    fi

    if (( CURRENT == 2 )); then
        [[ $PREFIX != -* ]] && _files && ret=0
    elif (( ! $others[(Ie)$words[2]] && ! $takers[(Ie)$words[2]] )); then
        # Without a subcommand, the arguments are those of `run`.
        words=($words[1] run "${(@)words[2,-1]}")
        (( CURRENT++ ))
    fi
    _kdrill_arguments "$@" && ret=0
    return ret
}

