# Ansible loads this file, instead of its own `command` action, for every playbook in a run that includes guard-reset.yml. `shell`
# tasks pass through it too. It runs each `kubeadm reset` through scripts/guard-reset.sh, and changes no other command.
# The Ansible of old kubespray releases may run on Python 2, so the types are comments.

import os
import re
import sys

from ansible.plugins.action import ActionBase

SCRIPT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "scripts", "guard-reset.sh")
RESET = re.compile(r"(?<![^\s;&|])(?=(?:[^\s;&|'\"]*/)?kubeadm\s+reset\b)")
# No such program exists, so the task in guard-reset.yml fails without this plugin.
CHECK = "quorate-reset-is-guarded"

# Ansible looks up `ansible.builtin.command` under this name, and kubespray is moving to that spelling.
if __name__ in sys.modules:
    sys.modules["ansible_collections.ansible.builtin.plugins.action.command"] = sys.modules[__name__]


def guard_words():  # type: () -> list[str]
    with open(SCRIPT) as script:
        return ["env", "MANIFESTS=/etc/kubernetes/manifests", "KEPT=/var/lib/quorate", "sh", "-c", script.read(), "sh"]


def quoted_guard(_match):  # type: (object) -> str
    return "".join("'" + word.replace("'", "'\\''") + "' " for word in guard_words())


class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):  # type: (None, dict) -> dict
        self._supports_async = True
        result = super(ActionModule, self).run(tmp, task_vars)
        args = dict(self._task.args)
        if args.get("_raw_params") == CHECK:
            return dict(result, changed=False)
        for name in ("_raw_params", "cmd"):
            if RESET.search("%s" % (args.get(name),)):
                args[name] = RESET.sub(quoted_guard, args[name])
        if RESET.match(" ".join("%s" % word for word in args.get("argv") or [])):
            args["argv"] = guard_words() + list(args["argv"])
        is_async = self._task.async_val and not self._connection.has_native_async
        result.update(self._execute_module("command", args, task_vars=task_vars, wrap_async=is_async))
        if not is_async:
            self._remove_tmp_path(self._connection._shell.tmpdir)
        return result
