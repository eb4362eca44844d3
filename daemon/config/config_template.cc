#include "daemon/config/config_template.h"

#include "daemon/config/options.h"
#include "daemon/config/settings.h"

namespace gavel::daemon {

std::string config_template() {
    std::string text =
        R"(## Configuration of gaveld.service. By default, the member serves only this host.
## After a change, run: systemctl restart gaveld
##
## A three-member cluster needs these lines on each host, and either TLS or insecure-listen:
##
##     initial-cluster = "h1=h1.lan:7500,h2=h2.lan:7500,h3=h3.lan:7500"
##     listen = "0.0.0.0:7400"
##     peer-listen = "0.0.0.0:7500"
##
## Each option below shows its default, or the form of its value if it has no fixed default.
## Relative paths are relative to the directory of this file.
## GAVELD_... variables in /etc/default/gaveld take precedence. See gaveld(8).
)";
    Options defaults;
    defaults.data_dir = "/var/lib/gavel";
    defaults.socket = "/run/gavel/gaveld.sock";
    for (const Setting& setting : settings()) {
        // The default name is omitted, because a member of a cluster needs its own.
        const std::string standard = setting.name == "name" ? "" : setting.show(defaults);
        const std::string value = standard.empty() ? setting.type : standard;
        text += "\n" + wrap_text(setting.help, "## ", 100) + "#" + setting.name + " = " +
                (setting.is_switch() ? value : '"' + value + '"') + '\n';
    }
    return text;
}

}  // namespace gavel::daemon
