# For PGDG's PostgreSQL packages; docs/install.md has the commands.
%global sname pg_haops
%{!?pgmajorversion:%global pgmajorversion 15}
%{!?pginstdir:%global pginstdir /usr/pgsql-%{pgmajorversion}}
%{!?_unitdir:%global _unitdir /usr/lib/systemd/system}
%global pgconfig %{pginstdir}/bin/pg_config
# PostgreSQL's headers call functions that a minor release has added, so an older server can't load the library.
%global pgversion %((%{pgconfig} --version 2>/dev/null || echo %{pgmajorversion}) | grep -oE '[0-9.]+' | head -n 1)
%global dropin %{_unitdir}/postgresql-%{pgmajorversion}.service.d
# Each package has a copy of the program, and their links would conflict.
%global _build_id_links none

Name:           %{sname}_%{pgmajorversion}
Version:        1.4
Release:        1%{?dist}
Summary:        Automatic failover, DBA views, alerts and backups for PostgreSQL
License:        PostgreSQL
Source0:        %{sname}-%{version}.tar.gz
# The gcc on the PATH must be GCC 16, which need not be the system's package. make checks it.
BuildRequires:  gcc make perl-interpreter systemd postgresql%{pgmajorversion}-devel
BuildRequires:  openssl-devel >= 1.1.1, libcurl-devel >= 7.61, libmicrohttpd-devel >= 0.9.59, jansson-devel >= 2.11
BuildRequires:  krb5-devel libicu-devel libxcrypt-devel zlib-devel
Requires:       postgresql%{pgmajorversion}-server >= %{pgversion}
Requires:       %{sname} >= %{version}-%{release}
Recommends:     postgresql%{pgmajorversion}-contrib

%description
pg_haops makes streaming replication highly available from inside the server.
This package contains the extension for PostgreSQL %{pgmajorversion}.

%package -n %{sname}
Summary:        The pg_haops program and witness
Requires(pre):  shadow-utils
Suggests:       iproute iputils sudo

%description -n %{sname}
The pg_haops program and the virtual IP script. A witness needs only this package.

%prep
%setup -q -n %{sname}-%{version}

%build
%make_build WERROR= PG_CONFIG=%{pgconfig}

%install
%{__make} install DESTDIR=%{buildroot} WERROR= DOCS= LOCAL_PREFIX= PG_CONFIG=%{pgconfig}
install -D -t %{buildroot}%{_bindir} pg_haops packaging/scripts/pg_haops_vip
install -D -m 644 packaging/systemd/pg_haops-pgdg.conf %{buildroot}%{dropin}/pg_haops.conf
install -m 644 packaging/systemd/pg_haops-witness.service %{buildroot}%{_unitdir}
install -D -m 644 packaging/completion.bash %{buildroot}%{_datadir}/bash-completion/completions/pg_haops
install -d %{buildroot}%{_mandir}/man1 %{buildroot}/var/lib/pg_haops
packaging/manual ./pg_haops >%{buildroot}%{_mandir}/man1/pg_haops.1

# A witness has no server package, which would create this account.
%pre -n %{sname}
getent group postgres >/dev/null || groupadd -r -o -g 26 postgres
getent passwd postgres >/dev/null || useradd -r -o -u 26 -g postgres -M -d /var/lib/pgsql -s /bin/bash postgres

# No script stops or starts a server: an upgrade takes effect at its next start.
%post
systemctl daemon-reload >/dev/null 2>&1 || :

%postun
systemctl daemon-reload >/dev/null 2>&1 || :

%preun -n %{sname}
[ "$1" -ne 0 ] || systemctl disable --now pg_haops-witness >/dev/null 2>&1 || :

%postun -n %{sname}
[ "$1" -eq 0 ] || systemctl try-restart pg_haops-witness >/dev/null 2>&1 || :

%files
%license LICENSE
%{pginstdir}/bin/pg_haops*
%{pginstdir}/lib/pg_haops.so
%{pginstdir}/share/extension/pg_haops*
%{dropin}

%files -n %{sname}
%license LICENSE
%doc README.md README.zh-CN.md CHANGELOG.md docs packaging/systemd
%{_bindir}/pg_haops*
%{_mandir}/man1/pg_haops.1*
%{_datadir}/bash-completion/completions/pg_haops
%{_unitdir}/pg_haops-witness.service
%dir %attr(700,postgres,postgres) /var/lib/pg_haops
