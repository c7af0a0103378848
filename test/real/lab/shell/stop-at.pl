# stop-at.pl PATTERN COMMAND...: runs the command, and leaves it stopped once its output matches. With an empty PATTERN, it runs to its end.
use strict;
use Fcntl qw(F_SETFL F_SETPIPE_SZ O_DIRECT);
use POSIX qw(setsid);

my ($pattern, @command) = @ARGV;
# This pipe holds a single write. So however busy the machine is, the command blocks at the second line after the match.
pipe(my $reader, my $writer) or die $!;
fcntl($writer, F_SETPIPE_SZ, 4096) and fcntl($writer, F_SETFL, O_DIRECT) or die $!;
my $pid = fork() // die $!;
if ($pid == 0) {
  setsid();
  open(STDIN, "<", "/dev/null") and open(STDOUT, ">&", $writer) and open(STDERR, ">&", $writer) or die $!;
  exec(@command) or die $!;
}
close($writer);
my $output = "";
while (sysread($reader, my $line, 4096)) {
  print $line;
  $output .= $line;
  next if $pattern eq "" or $output !~ /$pattern/s;
  kill("STOP", $pid);
  # A write to a closed pipe would end the command.
  waitpid($pid, POSIX::WUNTRACED);
  exit 0;
}
waitpid($pid, 0);
exit($? == 0 && $pattern eq "" ? 0 : 1);
