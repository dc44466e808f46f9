"""The shell functions that compare, edit, install and restore a file on a host.

Their commands are joined with ``&&``, because a shell ignores ``set -e`` within a condition. ``command`` and
``-f`` override the aliases with which root's shell asks before it overwrites a file. Old shells expand "!"
unless its quotation begins on the same line.
"""

from .file_texts import BEFORE_COMMENT, CEPH_SETTING, NO_SETTING
from .model import ShellFunction

BACKUP_FOLDER = "/var/backups/mcast"
IS_INSTALLED = 'cmp -s "$file" $backup/new'
MAKE_BACKUP_FOLDER = f"install -d -m 700 {BACKUP_FOLDER} $backup"
_DRAFT = 'target=$(readlink -f "$file") && draft=${target%/*}/.mcast-draft'
"""Names a temporary file beside the file that a link leads to. Daemons and wildcards skip such a name."""

READ_SETTINGS = ShellFunction(
    usage='read_settings FILE RULES [OPTION...]: run awk with "line" as the number of each setting.',
    source=rf"""read_settings() {{ input=$1 rules=$2; shift 2
  LC_ALL=C awk '{{ skip = /{NO_SETTING}/ }} ceph {{ skip = /{CEPH_SETTING}/ ? 0 : 1 }}
    continued {{ while (/\\$/ && (getline rest) > 0) $0 = $0 "\n" rest }}
    {{ line = skip ? 0 : ++n }} '"$rules" "$@" "$input"; }}""",
)
# The checksum covers the error messages, because a missing file would otherwise equal an empty one.
# Assigning to a field makes awk join all fields with single spaces.
CHECK_FILE = ShellFunction(
    usage="check_file FILE SUM [OPTION...]: fail unless the settings without the secrets have this checksum.",
    source=rf"""check_file() {{ input=$1 sum=$2; shift 2
  read_settings "$input" 'line == 0 || index(secrets, "," line ",") {{ next }} {{ gsub(/[^\t -~]/, "") }}
    /{BEFORE_COMMENT}/ {{ sub(/#.*/, "") }} {{ if (yaml) sub(/[ \t]+$/, ""); else $1 = $1; print }}' "$@" \
    2>&1 | sha256sum | grep -q "^$sum" || {{ echo "$input is not the expected file" >&2; false; }}; }}""",
    calls=(READ_SETTINGS,),
)
SELECT_FILE = ShellFunction(
    usage="select_file FILE BACKUP: begin to change a file, and continue if the SSH session is lost.",
    source=f"select_file() {{ file=$1 backup={BACKUP_FOLDER}/$2; trap '' HUP; }}",
)
GUARD_FILE = ShellFunction(
    usage="guard_file FILE BACKUP SUM [OPTION...]: select a file, and check it unless it is installed.",
    source=f"""guard_file() {{ select_file "$@"; shift 2; {IS_INSTALLED} || check_file "$file" "$@"; }}""",
    calls=(SELECT_FILE, CHECK_FILE),
)
GUARD_NEW_FILE = ShellFunction(
    usage="guard_new_file FILE BACKUP: select a file, which must be absent or installed.",
    source=f"""guard_new_file() {{ select_file "$@"
  {IS_INSTALLED} || test ! -e "$file" || {{ echo "$file already exists" >&2; false; }}; }}""",
    calls=(SELECT_FILE,),
)
BACK_UP_FILE = ShellFunction(
    usage="back_up_file: copy the file to $backup/old, unless this step has installed it.",
    source=f"""back_up_file() {{ {MAKE_BACKUP_FOLDER} &&
  {{ {IS_INSTALLED} || command cp -aL "$file" $backup/old; }}; }}""",
)
EDIT_FILE = ShellFunction(
    usage="edit_file RULES [OPTION...]: back up the file, and write the edited text to $backup/new.",
    source="""edit_file() { edits=$1; shift
  back_up_file && read_settings $backup/old "$edits { print }" "$@" > $backup/new; }""",
    calls=(BACK_UP_FILE, READ_SETTINGS),
)
WRITE_FILE = ShellFunction(
    usage="write_file: write the standard input to $backup/new.",
    source=f"write_file() {{ {MAKE_BACKUP_FOLDER} && cat > $backup/new; }}",
)
# The copy of the old file provides the owner, the mode and the SELinux label.
INSTALL_FILE = ShellFunction(
    usage="install_file [MODE]: replace the file with $backup/new atomically.",
    source=f"""install_file() {{ {_DRAFT} && command cp -a $backup/old "$draft" &&
  {{ test $# = 0 || chmod $1 "$draft"; }} && cat $backup/new > "$draft" && mv -f "$draft" "$target"; }}""",
)
INSTALL_NEW_FILE = ShellFunction(
    usage="install_new_file MODE: create the file from $backup/new atomically.",
    source="""install_new_file() { draft=${file%/*}/.mcast-draft
  install -D -m $1 $backup/new "$draft" && mv -f "$draft" "$file"; }""",
)
INSTALL_SHARED_FILE = ShellFunction(
    usage="install_shared_file old|new: replace a file in /etc/pve atomically.",
    source="""install_shared_file() { cat $backup/$1 > "$file.new" && mv -f "$file.new" "$file"; }""",
)
RESTORE_FILE = ShellFunction(
    usage="restore_file: put $backup/old back atomically, if this step has installed the file.",
    source=f"""restore_file() {{ {IS_INSTALLED} || return 0; {_DRAFT} &&
  command cp -a $backup/old "$draft" && mv -f "$draft" "$target"; }}""",
)
