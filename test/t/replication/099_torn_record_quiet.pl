# E24 again, with a new leader that has not written as far as the old one asks for: its receiver would wait for that.
use strict;
use warnings;

local $ENV{HAOPS_QUIET_LEADER} = 1;
exec($^X, $0 =~ s/_quiet//r) or die $!;
