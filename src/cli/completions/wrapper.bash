_kdrill() {
    _kdrill_arguments "$@"
    if [[ $2 == -* || $3 == -* ]]; then
        return
    fi
    if [[ ${COMP_CWORD} -gt 1 && " @OTHERS@ " == *" ${COMP_WORDS[1]} "* ]]; then
        return
    fi

    compopt -o filenames 2>/dev/null
    local word names='@SCENARIOS@'
    while IFS= read -r word; do
        COMPREPLY+=("$word")
    done < <(compgen -W "$names" -- "$2"; compgen -f -- "$2")
}

