// Which errors of etcd's tools prove a certificate fault. A reset or timed-out handshake does not.

export const certificateError = /x509:|tls: (?!use of closed connection|DialWithDialer timed out)/;
